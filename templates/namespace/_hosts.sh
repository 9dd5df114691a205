# Writes the hosts file of a pod: its original lines, and a line with the Service address of each
# host in the network. With `once`, ends when all hosts are resolved. Otherwise, updates the file as
# long as the pod runs.
trap 'exit 0' TERM
# BusyBox has no getent.
command -v getent >/dev/null || getent() { nslookup "$2" | sed -n '/^Name:/,$s/^Address: //p' | grep -m 1 .; }
cd /hosts || exit 1
while :; do
  missing=
  {
    cat /etc/hosts
    while read -r host service former; do
      if answer=$(getent hosts "$service"); then
        echo "$answer" | { read -r address _; echo "$address $host"; }
      else
        # If DNS is down, keep the old address. The Service of a former orderer may be gone.
        grep -s " $host\$" hosts || [ "$former" ] || missing="$missing $host"
      fi
    done </names/names
  } >new
  # Write into the existing file, because other containers have mounted it.
  [ "$(cat new)" = "$(cat hosts 2>/dev/null)" ] || cat new >hosts
  if [ "$missing" ]; then
    echo "waiting for DNS to resolve the Services of:$missing"
    sleep 2 &
  elif [ "$1" ]; then
    exit 0
  else
    sleep 60 &
  fi
  wait $!
done
