---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: contracts-job-network
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
    fabkube/job: contracts
data:
  assets_1.1.collections.json: |
    [
      {
        "name": "prices",
        "policy": "OR('Org1MSP.member', 'Org2MSP.member')",
        "requiredPeerCount": 0,
        "maxPeerCount": 2,
        "blockToLive": 0,
        "memberOnlyRead": true,
        "memberOnlyWrite": false
      }
    ]
  orderer.fabric.pem: |
    -----BEGIN CERTIFICATE-----
    MIICQjCCAemgAwIBAgIQbQkHyXCgoR+m823ZenDJPTAKBggqhkjOPQQDAjBsMQsw
    CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
    YW5jaXNjbzEUMBIGA1UEChMLZXhhbXBsZS5jb20xGjAYBgNVBAMTEXRsc2NhLmV4
    YW1wbGUuY29tMB4XDTI2MTEyOTEwNTkwMFoXDTM2MTEyNjEwNTkwMFowbDELMAkG
    A1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBGcmFu
    Y2lzY28xFDASBgNVBAoTC2V4YW1wbGUuY29tMRowGAYDVQQDExF0bHNjYS5leGFt
    cGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABLPxtXQhB54Egy0EHIzt
    Q5thqWyYnbMpNQ32WP33d9R21ze+Txyn/xWWcL+a5HbjAqjURE3/jZ64kbxqZF0E
    InSjbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYB
    BQUHAwEwKQYDVR0OBCIEIPSW03r5G5WSINWNsxguQ+AZPFNV2OwyG3FmSQ08mV4S
    MA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgSdHayZTKVyk2s668
    vadq7hJ/fTzqQq/Iv4VP6pFiS08CIFdPCgk9U9KUDqX64wKojn278hkDlKTSQiyt
    lOeVM8Nk
    -----END CERTIFICATE-----
  org1.fabric.pem: |
    -----BEGIN CERTIFICATE-----
    MIICVjCCAf2gAwIBAgIQRZWPYo1Spf+glFIFB7uuWDAKBggqhkjOPQQDAjB2MQsw
    CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
    YW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz
    Y2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjkxMDU5MDBaFw0zNjExMjYxMDU5
    MDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH
    Ew1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD
    VQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D
    AQcDQgAEEKHzIzL9DlLAYbm4M2T7j7bXVgpoJzyQaDgkz72XoL5MhgdHKWeZdhHd
    2h56tRgG5nmP53gBSmpLVYQI9NntVqNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud
    JQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgSIitFkQtWKecRcnP
    /E1iF1xwBVq2cQPY0n9lZU/wwcIwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD
    AgNHADBEAiApRuUulfCUUXPvftj+FJ4Pw1Q/UCX0sulT+ebPfO0HWAIgBafRpvtI
    /ISnsBPL4JeDLdxsHJnlgWFr9eYsu4+X41o=
    -----END CERTIFICATE-----
  org2.fabric.pem: |
    -----BEGIN CERTIFICATE-----
    MIICVzCCAf2gAwIBAgIQUsTfCA81I0v7iIpztdSIzDAKBggqhkjOPQQDAjB2MQsw
    CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
    YW5jaXNjbzEZMBcGA1UEChMQb3JnMi5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz
    Y2Eub3JnMi5leGFtcGxlLmNvbTAeFw0yNjExMjkxMDU5MDBaFw0zNjExMjYxMDU5
    MDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH
    Ew1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcyLmV4YW1wbGUuY29tMR8wHQYD
    VQQDExZ0bHNjYS5vcmcyLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D
    AQcDQgAEEOOxnJ9pOg+zTNkyo9UARab7a40F52IdRVj3YDFTnFnqtbCxBDlQv0iA
    48OilqWRnyvA8RWmm5QQPlvO1GuSkqNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud
    JQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQg8A7tlmdsC6yOWC2b
    q09kcfUp05UDAkEYlN0RKSo2JLIwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD
    AgNIADBFAiEA+W1QA/Z/sKGWAwcHKyRHdvrplzcLtcJSb+nR4jSOM1wCIDu7c28F
    4HIfbtspK3eA9bhfKty4IumxM6mi/eXMTNAv
    -----END CERTIFICATE-----
