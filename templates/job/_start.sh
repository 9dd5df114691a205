# Others may be able to edit the ConfigMap, so the Job runs a copy of its scripts, and only if that
# has the checksum in $0. Otherwise, it exits with a code after which Kubernetes tries again.
mkdir /tmp/scripts && cp /scripts/* /tmp/scripts && cd /tmp/scripts || exit 4
[[ $(sha256sum -- * | LC_ALL=C sort | sha256sum) == "$0  -" ]] || { echo "the scripts differ from those of this Job"; exit 4; }
PATH=/tmp/bin:$PATH exec bash -c 'source /tmp/scripts/_main.sh; main'
