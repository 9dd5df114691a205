# Waits for SIGTERM, which `sleep` would ignore as the first process of a container.
trap 'exit 0' TERM INT
while :; do
  sleep 3600 &
  wait $!
done
