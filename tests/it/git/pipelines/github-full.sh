# Written by `fabkube ci`, which stops if you edit it. Checksum: 21ba36099c6f8f1d
# shellcheck shell=bash
# Settings: {"service":"github","environments":["staging","eu.prod"],"has_environments":true,"renewed":["eu.prod"],"source":"https://example.com/fabkube","branch":"main","runner":"self-hosted","folder":"net/","key_dir":"crypto-config"}
# Each job of the pipeline runs one function of this script. Your own steps belong in before-deploy.sh.
set -euo pipefail
cd "$(dirname "$0")/.."

environments=(staging eu.prod)
remote=origin
export GIT_{AUTHOR,COMMITTER}_NAME=fabkube GIT_{AUTHOR,COMMITTER}_EMAIL=fabkube@localhost

fail() {
  echo "error: $*" >&2
  exit 1
}

# Sets the variables of one network.
select_network() {
  name=$1
  options=(-e "$name") deployed=deployed-$name
  lock=environments/$name/fabkube.lock
  closing=closing-$name
}

# Git never moves or deletes a tag in a reused clone by itself.
fetch_tags() {
  git fetch --quiet --force --prune --no-tags "$remote" 'refs/tags/deployed*:refs/tags/deployed*' 'refs/tags/closing-*:refs/tags/closing-*'
}

has_tag() {
  git show-ref --quiet --verify "refs/tags/$1"
}

install_fabkube() {
  local source=https://example.com/fabkube version root archive
  version=$(tr -cd a-z0-9.- <.fabkube-version)
  root=$RUNNER_TEMP/fabkube/$version
  [[ -x $root/bin/fabkube ]] || (
    cd "$(mktemp -d)"
    if [[ $version == v* ]]; then
      archive=fabkube-$(uname -m)-unknown-linux-musl-$version.tar.gz
      curl -fsSL --retry 3 -w '%{url}\n' -O "$source/releases/download/$version/{$archive,SHA256SUMS}"
      grep " $archive$" SHA256SUMS | sha256sum -c
      tar -xzf "$archive" fabkube
      install -D fabkube "$root/bin/fabkube"
    else
      git clone --quiet -- "$source" .
      git checkout --quiet --detach "$version"
      env -u FABKUBE_IDENTITY -u KUBECONFIG_BASE64 -u HOOK_SECRET -u PUSH_TOKEN cargo install --locked --path . --root "$root"
    fi
  ) >&2
  PATH=$root/bin:$PATH
}

# The allowed warnings must not block the pull request that renews a certificate, or replaces a CA.
check() {
  install_fabkube
  fabkube check --deny-warnings --allow FK0363 --allow FK0379 -o github
  fabkube generate --check
}

# An upgrade of fabkube has the verdict `unknown`, and may pass.
compare() {
  fabkube diff "$@" -o markdown || {
    [[ $? = 2 ]] && ! git diff --quiet -w --ignore-blank-lines "$1" -- .fabkube-version
  }
}

# Shows what a merge into the branch $1 will deploy.
review() {
  local base status=0 is_behind=
  git fetch --quiet --no-tags "$remote" "refs/heads/$1"
  base=$(git rev-parse FETCH_HEAD)
  git merge --quiet --no-edit "$base" >&2 || fail "merge $1 into your branch, and run: fabkube generate"
  install_fabkube
  fetch_tags

  compare "$base" || status=1
  for name in "${environments[@]}"; do
    select_network "$name"
    if ! has_tag "$deployed"; then
      printf '\n%s has not been deployed by this pipeline, so the merge may deploy more.\n' "$name"
    elif ! git diff --quiet "$deployed" "$base" -- .; then
      is_behind=true
    fi
  done
  [[ $is_behind ]] || return $status

  # What runs decides, so that the revert of a failed deployment can pass.
  status=0
  for name in "${environments[@]}"; do
    select_network "$name"
    has_tag "$deployed" || deployed=$base
    printf '\nThe merge deploys this to %s, including any earlier commits that are not deployed:\n\n' "$name"
    git log --format='    %h %s' "$deployed..$base" -- .
    echo
    compare "$deployed" "${options[@]}" || status=1
  done
  return $status
}

print_closing_commands() {
  cat >&2 <<END
The deployment has changed $lock. Until you merge that change, $name gets no further deployment:
  git fetch --force origin main tag $closing
  git switch --create close-$name origin/main
  git cherry-pick --no-commit $closing
  fabkube generate
  git add --all && git commit --message "Record the deployment of $name"
  git push origin close-$name
If you have merged it, and this message stays, run: git push origin --delete refs/tags/$closing
END
}

# Keeps what the deployment has learned in a tag, until a pull request brings it to the branch.
save_lock_file() {
  if git diff --quiet -- "$lock"; then return; fi
  git --no-pager diff -- "$lock"
  git commit --quiet --message "Record the deployment of $name" -- "$lock"
  git push --quiet --force "$remote" "HEAD:refs/tags/$closing" || fail "make the change above by hand, and merge it before any other"
  print_closing_commands
}

# Deploys the network $1. DIGEST confirms destructive steps.
deploy() {
  select_network "$1"
  [[ $(git ls-remote "$remote" refs/heads/main) = "$(git rev-parse HEAD)"* ]] ||
    fail "this commit is not the newest of main, so it would undo later changes"
  install_fabkube
  fetch_tags
  if has_tag "$closing"; then
    git diff "$closing~" "$closing" | git apply --reverse --check 2>/dev/null || {
      print_closing_commands
      exit 1
    }
    git push --quiet "$remote" --delete "refs/tags/$closing"
  fi

  # A runner can outlive its job, so all logins go into a folder that is deleted.
  logins=$(mktemp -d -p "$RUNNER_TEMP")
  trap 'rm -rf "$logins"' EXIT
  export KUBECONFIG=$logins/kubeconfig DOCKER_CONFIG=$logins REGISTRY_AUTH_FILE=$logins/config.json
  export CLOUDSDK_CONFIG=$logins/gcloud AZURE_CONFIG_DIR=$logins/azure AWS_SHARED_CREDENTIALS_FILE=$logins/aws
  base64 --decode <<<"${KUBECONFIG_BASE64:-}" >"$KUBECONFIG"
  local identity=${FABKUBE_IDENTITY:?set this secret for the environment $name}
  unset FABKUBE_IDENTITY KUBECONFIG_BASE64
  # shellcheck source=/dev/null
  source ci/before-deploy.sh

  [[ -z ${DIGEST:-} ]] || options+=(--confirm "$DIGEST")
  [[ ${LOSE_PRIVATE_DATA:-} != true ]] || options+=(--allow FK1220)
  local rerun="gh workflow run fabkube.yml --ref main -f environment=$name" confirm="-f digest=DIGEST" loss="-f lose_private_data=true"
  if FABKUBE_IDENTITY=$identity fabkube apply --frozen --yes "${options[@]}"; then
    git push --quiet --force "$remote" "HEAD:refs/tags/$deployed" ||
      echo "warning: cannot move the tag $deployed, so reviews show these changes until the next deployment" >&2
    save_lock_file
  else
    # The next run finds the stage of a CA's replacement in the cluster, but no orderer that is gone.
    grep -q '^replacing:' <(git show "HEAD:./$lock") || save_lock_file
    fail "$name is not deployed. To retry, run: $rerun
If the plan above has a digest, and you confirm its destructive steps, add: $confirm
To accept a loss of private data (FK1220), also add: $loss"
  fi
}

# Renews the certificates that are due, and proposes them in one pull request.
schedule() {
  local status=0 paths=(manifests) trees='' branch merge=''
  install_fabkube
  fetch_tags
  # This warns after half of the time in which a renewal should have been merged.
  fabkube check --deny-warnings --allow FK0379 || status=1
  fabkube crypto list --due -e staging || status=1
  local renewed=(eu.prod)
  for name in "${renewed[@]}"; do
    select_network "$name"
    keys=environments/$name/crypto-config
    git diff --quiet "$deployed" HEAD -- "$keys" 2>/dev/null || {
      echo "error: the newest certificates of $name have not been deployed" >&2
      status=1
    }
    fabkube crypto renew --due "${options[@]}" || status=1
    # This shows a wrong identity long before a certificate is due.
    fabkube render --frozen --quiet "${options[@]}" >/dev/null || status=1
    paths+=("$keys" "$lock")
    trees+=$(git rev-parse "HEAD:./$keys")
  done
  fabkube generate --quiet
  git add -- "${paths[@]}"
  if git diff --cached --quiet; then return $status; fi

  # The branch is named after the certificates that it replaces, so no push needs force.
  branch=renew-certificates-$(git hash-object --stdin <<<"$trees" | cut -c 1-10)
  if [[ $(git ls-remote "$remote" "refs/heads/$branch") ]]; then
    echo "note: merge the branch $branch; if it has conflicts, delete it, and the next run renews again" >&2
    return $status
  fi
  git commit --quiet --message "Renew certificates"
  if [[ ${AUTO_MERGE:-} = true ]] && fabkube diff HEAD~ --accept renewal; then merge=true; fi
  git push --quiet "$remote" "HEAD:refs/heads/$branch"
  gh pr create --head "$branch" --base main --title "Renew certificates" --body "The summary of the check shows what this changes."
  [[ -z $merge ]] || gh pr merge "$branch" --squash --admin --match-head-commit "$(git rev-parse HEAD)"
  return $status
}

"$@"
