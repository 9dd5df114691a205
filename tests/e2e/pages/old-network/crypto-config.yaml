OrdererOrgs:
  - {Name: Orderer, Domain: example.com, EnableNodeOUs: true, Template: {Start: 0, Count: 3}}
PeerOrgs:
  - {Name: Org1, Domain: org1.example.com, EnableNodeOUs: true, Template: {Start: 0, Count: 1}, Users: {Count: 1}}
  - {Name: Org2, Domain: org2.example.com, EnableNodeOUs: true, Template: {Start: 0, Count: 1}, Users: {Count: 1}}
