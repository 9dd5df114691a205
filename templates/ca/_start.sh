# Starts a Fabric CA server with two CAs. A CA writes to the folder of its configuration file, so
# each has a folder on the volume, with a link to its file.
# Environment: CONFIG and DATA, two folders.
for ca in ca tlsca; do
  mkdir -p "$DATA/$ca/msp/keystore" || exit
  ln -sf "$CONFIG/$ca.yaml" "$DATA/$ca/fabric-ca-server-config.yaml" || exit
done
exec fabric-ca-server start --home "$DATA/ca"
