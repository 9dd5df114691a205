# Runs the script in the file $0. Others may be able to edit its ConfigMap, so it is read only once,
# and runs only if it has the digest in $1.
text=$(cat "$0")
[ "$(printf %s "$text" | sha256sum)" = "$1  -" ] || { echo "$0 has another digest"; exit 1; }
shift; eval "$text"
