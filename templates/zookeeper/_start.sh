# Starts ZooKeeper, which the entry point of Kafka's image cannot do.
# Arguments: CONFIG_FOLDER DATA_FOLDER. Environment: POD_NAME.
set -e
config=$1 data=$2
ordinal=$(echo "$POD_NAME" | sed 's/.*-//')
mkdir -p "$data"
echo $((ordinal + 1)) >"$data/myid"
exec /opt/kafka/bin/zookeeper-server-start.sh "$config/zookeeper.properties"
