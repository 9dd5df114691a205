# shellcheck shell=bash
# Succeeds if CouchDB is up. It listens on the pod's loopback address, which the kubelet's HTTP
# probes cannot reach.
# Arguments: PORT
exec 3<>"/dev/tcp/127.0.0.1/$1" || exit
printf 'GET /_up HTTP/1.0\r\n\r\n' >&3
read -t 3 -r _ status _ <&3 && [ "$status" = 200 ]
