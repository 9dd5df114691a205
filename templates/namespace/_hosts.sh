# Writes the hosts file of a pod: its original lines, and a line with the Service address of each
# host in the network. With `once`, ends when all hosts are resolved. Otherwise, updates the file as
# long as the pod runs.
trap 'exit 0' TERM
# BusyBox has no getent.
command -v getent >/dev/null || getent() { nslookup "$2" | sed -n '/^Name:/,$s/^Address: //p' | grep -m 1 .; }
# Prints the line for `host` if `service` resolves.
print_line() {
  answer=$(getent hosts "$service") && echo "$answer" | { read -r address _; echo "$address $host"; }
}
cd /hosts || exit 1
while :; do
  missing=
  {
    cat /etc/hosts
    while read -r host service _; do
      # If DNS is down, keep the old address.
      print_line || grep -s " $host\$" hosts || missing="$missing $host"
    done </names/names
  } >new
  # Channels may still need hosts that the files have lost. These never replace another host, and
  # count only while their Services resolve.
  grep -svxFf /names/names /names/recorded | while read -r host service _; do
    cat new /names/names | tr -s ' \t' '\n' | grep -qixFe "$host" || print_line >>new
  done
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
