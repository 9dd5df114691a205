---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: ordered-by-kafka-job-network
  namespace: org1
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: ordered-by-kafka
    fabkube/job: ordered-by-kafka
data:
  network.sh: |
    NAMESPACES='ord
    org1'
    LEASES='ord org1'
    RECORD_LABELS='{
      "app.kubernetes.io/component": "record",
      "app.kubernetes.io/instance": "ordered-by-kafka",
      "app.kubernetes.io/managed-by": "fabkube",
      "app.kubernetes.io/name": "fabkube",
      "app.kubernetes.io/part-of": "ordered-by-kafka"
    }'
    TLS='true'
    ORDERERS='orderer-orderer0.ord.svc.cluster.local:7050 orderer.ord.pem
    orderer-orderer1.ord.svc.cluster.local:7050 orderer.ord.pem'
    PEERS='org1 Org1MSP org1.org1.pem org1-peer0.org1.svc.cluster.local:7051 org1-peer1.org1.svc.cluster.local:7051'
    CONSENTERS=''
    METRICS='http://orderer-orderer0.ord.svc.cluster.local:9443/metrics
    http://org1-peer0.org1.svc.cluster.local:9443/metrics'
    CHANNELS='mychannel ordered-by-kafka-record-6c1a493db1 ordered-by-kafka-record-6c1a493db1-digests'
    CERTIFICATES_CHECKSUM='fc4453a48cfb1f706c2b8227d8fb67a904c5ae3ae7f5e30ec6a87c1e9172b0bb'
    OBSTACLE=''
  nodes: |
    ord orderer-orderer0 orderer
    ord orderer-orderer1 orderer
    org1 org1-peer0 peer sha256-f8835b773649b7e085b4
    org1 org1-peer1 peer sha256-ce4ffc22b67a09257710
  orderer.ord.pem: |
    -----BEGIN CERTIFICATE-----
    MIICQjCCAemgAwIBAgIQbtCjuf6+1GJrEUiKp6icMjAKBggqhkjOPQQDAjBsMQsw
    CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
    YW5jaXNjbzEUMBIGA1UEChMLZXhhbXBsZS5jb20xGjAYBgNVBAMTEXRsc2NhLmV4
    YW1wbGUuY29tMB4XDTI2MTEyMDE4NDQwMFoXDTM2MTExNzE4NDQwMFowbDELMAkG
    A1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBGcmFu
    Y2lzY28xFDASBgNVBAoTC2V4YW1wbGUuY29tMRowGAYDVQQDExF0bHNjYS5leGFt
    cGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABG3Kizm9+jU82LBGCd0W
    vDRy9DU6yBjoqV1uzyVkF8QH9FOHVhubeJ8zPIyMYksI1TQOWmUoKgCObXo5HhUA
    oXajbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYB
    BQUHAwEwKQYDVR0OBCIEIF6t7bZ8j1sl7g8uDyQGBAvkWRl/zu0TTF9UOTFFSZi8
    MA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgb9SFdkK7FDYzXsDz
    Nd6mFJiBI5eHMar1FdlaJX2F1X8CIA+YIwDekhlpy2l/Qf5tXv8ZJ3eyRj8bvO72
    2YwOtYAW
    -----END CERTIFICATE-----
  org1.org1.pem: |
    -----BEGIN CERTIFICATE-----
    MIICVzCCAf2gAwIBAgIQSSSbT0jLR5Nw/otwnGDahzAKBggqhkjOPQQDAjB2MQsw
    CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
    YW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz
    Y2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAxODQ0MDBaFw0zNjExMTcxODQ0
    MDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH
    Ew1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD
    VQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D
    AQcDQgAExVnQ5XKGT1FJIbvzEMJ2P27KXFiMYIMZwnDfcMEiQs3cIF6YsLmJG0DF
    7j8W+DOyCPRI01Ng4kIhF4dAeQ1a4KNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud
    JQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgw5zYrtM1ABOnffoa
    Scmn3QaAsxp0diRq5sOdsjGeMHMwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD
    AgNIADBFAiEA0h0bq8351ynsBGPJMKrfyweY31g6A3zNJSZ9IqGdvqsCIEJos6Ek
    Bxa9+8Q5x06gt2RfAKvb2vegADKbfTJeWUqZ
    -----END CERTIFICATE-----
