---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: sample-job-network
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: sample
    fabkube/job: sample
data:
  network.sh: |
    NAMESPACES='fabric'
    LEASES='fabric'
    RECORD_LABELS='{
      "app.kubernetes.io/component": "record",
      "app.kubernetes.io/instance": "sample",
      "app.kubernetes.io/managed-by": "fabkube",
      "app.kubernetes.io/name": "fabkube",
      "app.kubernetes.io/part-of": "sample"
    }'
    TLS='true'
    ORDERERS='orderer-orderer0.fabric.svc.cluster.local:7050 orderer.fabric.pem
    orderer-orderer1.fabric.svc.cluster.local:7050 orderer.fabric.pem
    orderer-orderer2.fabric.svc.cluster.local:7050 orderer.fabric.pem'
    PEERS='org1 Org1MSP org1.fabric.pem org1-peer0.fabric.svc.cluster.local:7051 org1-peer1.fabric.svc.cluster.local:7051
    org2 Org2MSP org2.fabric.pem org2-peer0.fabric.svc.cluster.local:7051 org2-peer1.fabric.svc.cluster.local:7051'
    CONSENTERS='mychannel orderer-orderer0.fabric.svc.cluster.local:7050 orderer.fabric.pem
    mychannel orderer-orderer1.fabric.svc.cluster.local:7050 orderer.fabric.pem
    mychannel orderer-orderer2.fabric.svc.cluster.local:7050 orderer.fabric.pem'
    METRICS='http://orderer-orderer0.fabric.svc.cluster.local:9443/metrics
    http://org1-peer0.fabric.svc.cluster.local:9443/metrics
    http://org2-peer0.fabric.svc.cluster.local:9443/metrics'
    CHANNELS='mychannel sample-record-6c1a493db1 sample-record-6c1a493db1-digests'
    CERTIFICATES_CHECKSUM='02476a9416d8be1923f6c41af5cf47453c5699c6bf005183e09aa86ebc4a0ba4'
    OBSTACLE=''
  nodes: |
    fabric orderer-orderer0 orderer sha256-f44b947ca35c56fa520c
    fabric orderer-orderer1 orderer sha256-fe686cb043c728d1c7e1
    fabric orderer-orderer2 orderer sha256-80698eb14498d5ba537b
    fabric org1-peer0 peer sha256-bfda2c8b4fb9c5369d00
    fabric org1-peer1 peer sha256-546beb31a319a010c164
    fabric org2-peer0 peer sha256-a0520ef5cf7aa3b0a37d
    fabric org2-peer1 peer sha256-575edfd8bbfd34d00f93
  orderer.fabric.pem: |
    -----BEGIN CERTIFICATE-----
    MIICQjCCAemgAwIBAgIQVa5q1EpnlJoHUbEsndT3dDAKBggqhkjOPQQDAjBsMQsw
    CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
    YW5jaXNjbzEUMBIGA1UEChMLZXhhbXBsZS5jb20xGjAYBgNVBAMTEXRsc2NhLmV4
    YW1wbGUuY29tMB4XDTI2MTEyMDE0MDUwMFoXDTM2MTExNzE0MDUwMFowbDELMAkG
    A1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBGcmFu
    Y2lzY28xFDASBgNVBAoTC2V4YW1wbGUuY29tMRowGAYDVQQDExF0bHNjYS5leGFt
    cGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABNTs4o68PelzjhLLbrXb
    iLl+gJAWVqakl16nN/lvJBQlHgR9NGyX+ehPyGK1UjXesR06egB6/uO5slF2WKnK
    1JGjbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYB
    BQUHAwEwKQYDVR0OBCIEIMFRCC4mWdUf68NAdl1SZ0hA5Ft4USFyQsMQSsfQK/0y
    MA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgEQ0uAAg5LFO82EHR
    8SCkjmM4Qq8PeaX89ISU5EgdjhwCIG2lO3/DzQ+3eQvX0uT4bjEvkk/jvH885e5p
    A6fmlv2T
    -----END CERTIFICATE-----
  org1.fabric.pem: |
    -----BEGIN CERTIFICATE-----
    MIICVjCCAf2gAwIBAgIQRP2PnGecytZ94bDu+emzqzAKBggqhkjOPQQDAjB2MQsw
    CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
    YW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz
    Y2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAxNDA1MDBaFw0zNjExMTcxNDA1
    MDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH
    Ew1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD
    VQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D
    AQcDQgAE7Dw8VKI520pETpCa4ZW6/W0cHBd9A/L/044VuIm8MIXCrwH3LMXWwDdb
    XCJTbb4HO34AnX6ieLDR3wTCmom1KqNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud
    JQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQg2TlaTs8Nf8QGaZGR
    OU8/nBRDfSZ4qnQShA5fTXZLN3YwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD
    AgNHADBEAiB8H4uTZbAPqnl47x2sFRtWuEfpdf6tfD9JA60vfKepqAIgShpY5UpE
    84ASslmAjIbTyotdVv5tqrePnO/tVGZ6Pdk=
    -----END CERTIFICATE-----
  org2.fabric.pem: |
    -----BEGIN CERTIFICATE-----
    MIICVzCCAf2gAwIBAgIQXL0aHABUbEBevO2n4zDTrTAKBggqhkjOPQQDAjB2MQsw
    CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
    YW5jaXNjbzEZMBcGA1UEChMQb3JnMi5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz
    Y2Eub3JnMi5leGFtcGxlLmNvbTAeFw0yNjExMjAxNDA1MDBaFw0zNjExMTcxNDA1
    MDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH
    Ew1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcyLmV4YW1wbGUuY29tMR8wHQYD
    VQQDExZ0bHNjYS5vcmcyLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D
    AQcDQgAE9fPsF2q03SBTaBkLjPtkuj64sIzXqhlakSkX7CSJNH4BULPjDvCprLqh
    nZpkBC527MNxEaU9T0jYkBdEcG5b+KNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud
    JQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgUVOODCaglmVTGRPN
    pzvUMIqC3gTP/zppQ+NwJiOdRRAwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD
    AgNIADBFAiEAiS6YSVMmaAZrFt14A4cLnmA3AT1MZz7zm9UeGPURXvECIGeoE1z4
    uOyBWIK7XPKhQbTr7yyVUJFaXgDCtr7QAuyh
    -----END CERTIFICATE-----
