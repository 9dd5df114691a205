# The pod with all old nodes. Like a machine with Docker Compose, it gives each node its own ports, and a folder in /old/ledgers.
# Arguments: $database, $package, $machine, and $hosts.

def container($name; $image; $variables):
  {name: $name, image: $image, env: ($variables | to_entries | map({name: .key, value: (.value | tostring)}))};

def node($name; $kind; $variables):
  container($name; "hyperledger/fabric-\($kind):2.5.16"; $variables)
  | .volumeMounts = [
      {name: "old", mountPath: "/old"},
      {name: "old", mountPath: "/var/hyperledger/production", subPath: "ledgers/\($name)"}
    ];

def orderer($number; $port):
  "/old/crypto-config/ordererOrganizations/example.com/orderers/orderer\($number).example.com" as $keys
  | node("orderer-orderer\($number)"; "orderer"; {
      ORDERER_GENERAL_LISTENADDRESS: "0.0.0.0",
      ORDERER_GENERAL_LISTENPORT: $port,
      ORDERER_GENERAL_LOCALMSPID: "OrdererMSP",
      ORDERER_GENERAL_LOCALMSPDIR: "\($keys)/msp",
      ORDERER_GENERAL_BOOTSTRAPMETHOD: "none",
      ORDERER_GENERAL_TLS_ENABLED: true,
      ORDERER_GENERAL_TLS_PRIVATEKEY: "\($keys)/tls/server.key",
      ORDERER_GENERAL_TLS_CERTIFICATE: "\($keys)/tls/server.crt",
      ORDERER_GENERAL_TLS_ROOTCAS: "[\($keys)/tls/ca.crt]",
      ORDERER_ADMIN_LISTENADDRESS: "0.0.0.0:\($port + 3)",
      ORDERER_ADMIN_TLS_ENABLED: true,
      ORDERER_ADMIN_TLS_PRIVATEKEY: "\($keys)/tls/server.key",
      ORDERER_ADMIN_TLS_CERTIFICATE: "\($keys)/tls/server.crt",
      ORDERER_ADMIN_TLS_CLIENTROOTCAS: "[\($keys)/tls/ca.crt]",
      ORDERER_CHANNELPARTICIPATION_ENABLED: true,
      ORDERER_OPERATIONS_LISTENADDRESS: "127.0.0.1:0"
    });

def peer($org; $port; $state):
  "peer0.\($org | ascii_downcase).example.com" as $host
  | "/old/crypto-config/peerOrganizations/\($host | ltrimstr("peer0."))/peers/\($host)" as $keys
  | node("\($org | ascii_downcase)-peer0"; "peer"; {
      CORE_PEER_ID: $host,
      CORE_PEER_LOCALMSPID: "\($org)MSP",
      CORE_PEER_MSPCONFIGPATH: "\($keys)/msp",
      CORE_PEER_LISTENADDRESS: "0.0.0.0:\($port)",
      CORE_PEER_CHAINCODELISTENADDRESS: "127.0.0.1:\($port + 1)",
      CORE_PEER_ADDRESS: "\($host):\($port)",
      CORE_PEER_GOSSIP_BOOTSTRAP: "\($host):\($port)",
      CORE_PEER_GOSSIP_EXTERNALENDPOINT: "\($host):\($port)",
      CORE_PEER_TLS_ENABLED: true,
      CORE_PEER_TLS_KEY_FILE: "\($keys)/tls/server.key",
      CORE_PEER_TLS_CERT_FILE: "\($keys)/tls/server.crt",
      CORE_PEER_TLS_ROOTCERT_FILE: "\($keys)/tls/ca.crt",
      CORE_LEDGER_STATE_STATEDATABASE: {couchdb: "CouchDB", leveldb: "goleveldb"}[$state],
      CORE_LEDGER_STATE_COUCHDBCONFIG_USERNAME: "admin",
      CORE_LEDGER_STATE_COUCHDBCONFIG_PASSWORD: "adminpw",
      CORE_OPERATIONS_LISTENADDRESS: "127.0.0.1:0"
    });

# It has no volume, so it is empty at each start. Its port is fixed, so only Org1 can have one.
def couchdb: container("couchdb"; "couchdb:3.4.2"; {COUCHDB_USER: "admin", COUCHDB_PASSWORD: "adminpw"});

def chaincode:
  container("store"; "store:1.0"; {CHAINCODE_ID: $package, CHAINCODE_SERVER_ADDRESS: "127.0.0.1:9999", CHAINCODE_TLS_DISABLED: true});

{
  apiVersion: "v1",
  kind: "Pod",
  metadata: {name: "nodes"},
  spec: {
    nodeName: $machine,
    hostAliases: [{ip: "127.0.0.1", hostnames: ($hosts | split(" "))}],
    volumes: [{name: "old", persistentVolumeClaim: {claimName: "old"}}],
    terminationGracePeriodSeconds: 5,
    containers: [
      (select($database == "couchdb") | couchdb),
      chaincode,
      orderer(0; 7050), orderer(1; 8050), orderer(2; 9050),
      peer("Org1"; 7051; $database), peer("Org2"; 9051; "leveldb")
    ]
  }
}
