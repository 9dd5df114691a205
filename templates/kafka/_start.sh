# Starts a broker without the image's entry point, which would write its own configuration.
# Arguments: CONFIG_FOLDER DOMAIN PORT. Environment: POD_NAME.
config=$1 domain=$2 port=$3
ordinal=$(echo "$POD_NAME" | sed 's/.*-//')
exec /opt/kafka/bin/kafka-server-start.sh "$config/server.properties" \
  --override "broker.id=$ordinal" \
  --override "advertised.listeners=PLAINTEXT://$POD_NAME.$domain:$port"
