# shellcheck disable=SC2086 # Lists of options are split on purpose.
# shellcheck disable=SC2030,SC2031 # Separate loops use the same name for their variable.
# The start of every Job's script: a temporary folder and common functions. job.yaml.j2 appends
# _peer.sh and the script of the step.
[ -n "$PAUSE" ] || PAUSE=2
set -eu
work=$(mktemp -d) reported=''
say() { printf '%s %s\n' "$(date -u +%H:%M:%S)" "$*"; }
# Usage: stop REASON EXIT_CODE
stop() { say "stopped: $1"; exit "$2"; }
trap 'stop "received SIGTERM" 1' TERM

# Ends the Job without a retry: only the engine changes a running network.
refuse() { stop "$1: run \`fabkube apply\`" 3; }

# Repeats a command until it succeeds. Commands set `why` when they fail: await PROBLEM COMMAND...
await() {
  problem=$1 begun=$(date +%s)
  shift
  until "$@"; do
    waited=$(($(date +%s) - begun))
    [ "$waited" -lt "$TIMEOUT" ] || stop "$problem within $TIMEOUT seconds: $why" 1
    if [ "$waited" -ge 10 ] && [ "$why" != "$reported" ]; then reported=$why && say "waiting: $why"; fi
    sleep "$PAUSE"
  done
}

# Others may be able to edit the ConfigMaps, so the administrator signs and installs only checked
# copies of their files.
copy_files() {
  why="they differ from those of this Job"
  printf '%s' "$CHECKSUMS" | while read -r sum file; do
    cp "$FILES/$file" "$work/files/" && [ "$(sha256sum <"$work/files/$file")" = "$sum  -" ] || exit 1
  done
}
mkdir "$work/files"
await "the ConfigMaps did not get the right files" copy_files
FILES=$work/files
