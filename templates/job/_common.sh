# shellcheck disable=SC2086 # Lists of options are split on purpose.
# shellcheck disable=SC2030,SC2031 # Separate loops use the same name for their variable.
# shellcheck disable=SC1090,SC1091,SC2153 # `render` writes the files with the upper-case variables.
# The start of the scripts of both containers. They share the folder $SHARED.
set -eu
work=$(mktemp -d) files=$SHARED/files why='' reported=''
say() { printf '%s %s\n' "$(date -u +%H:%M:%S)" "$*"; }

# Fails the Job. The main script prints the first reason as its last line.
stop() {
  printf '%s\n' "$(printf '%s' "$1" | tr '\n' ' ')" >>"$SHARED/failed"
  exit 3
}
refuse() { stop "$1: run \`fabkube apply\`"; }
give_up() {
  stop "$1. See \`fabkube status\`. Correct your files and apply them, or retry with the same files after \
\`kubectl -n $NAMESPACE delete job $JOB\`"
}

# Repeats a command until it succeeds: await PROBLEM COMMAND...
# The command sets `why` when it fails, and calls `progress` to get more time.
await() {
  problem=$1 first_try=$(date +%s)
  shift
  progress
  until "$@"; do
    [ "$(date +%s)" -lt "$deadline" ] || give_up "$problem within $TIMEOUT seconds: $why"
    if [ "$(since "$first_try")" -ge 10 ] && [ "$why" != "$reported" ]; then
      reported=$why
      say "waiting: $why"
    fi
    sleep "$PAUSE"
  done
}
progress() { deadline=$(($(date +%s) + TIMEOUT)); }
since() { echo $(($(date +%s) - $1)); }

# Runs a function for each org of a kind at the same time, with the variables of that org. Then
# creates the file `KIND.done`: for_orgs orderers|peers FUNCTION
for_orgs() {
  workers=''
  for variables in "$files"/*."$1".sh; do
    [ -e "$variables" ] || continue
    (
      work=$(mktemp -d)
      . "$variables"
      "$2"
    ) &
    workers="$workers $!"
  done
  for worker in $workers; do wait "$worker" || give_up "the script for the $1 has failed"; done
  touch "$SHARED/$1.done"
}
