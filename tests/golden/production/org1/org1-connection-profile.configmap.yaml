---
# Source: org/configmap-connection-profile.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: org1-connection-profile
  namespace: org1
  labels:
    app.kubernetes.io/component: org
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-e1f31ef23e078d1c2734
data:
  connection.json: |
    {
      "name": "trade-org1",
      "version": "1.0.0",
      "client": {
        "organization": "Org1",
        "connection": {
          "timeout": {
            "peer": {
              "endorser": "300"
            },
            "orderer": "300"
          }
        }
      },
      "organizations": {
        "Org1": {
          "mspid": "Org1MSP",
          "peers": [
            "org1-peer-gateway-svc",
            "peer0.org1.example.com",
            "peer1.org1.example.com"
          ],
          "cryptoPath": "crypto-config/peerOrganizations/org1.example.com/users/{username}@org1.example.com/msp",
          "certificateAuthorities": [
            "org1-ca"
          ]
        }
      },
      "channels": {
        "mychannel": {
          "orderers": [
            "orderer0.example.com",
            "orderer1.example.com",
            "orderer2.example.com"
          ],
          "peers": {
            "peer0.org1.example.com": {
              "endorsingPeer": true,
              "chaincodeQuery": true,
              "ledgerQuery": true,
              "eventSource": true,
              "discover": true
            },
            "peer1.org1.example.com": {
              "endorsingPeer": true,
              "chaincodeQuery": true,
              "ledgerQuery": true,
              "eventSource": true,
              "discover": true
            }
          }
        }
      },
      "peers": {
        "org1-peer-gateway-svc": {
          "url": "grpcs://org1-peer-gateway-svc.org1.svc.cluster.local:7051",
          "tlsCACerts": {
            "pem": "-----BEGIN CERTIFICATE-----\nMIICVzCCAf2gAwIBAgIQZqcuUSUySqGUQFksMlAc+zAKBggqhkjOPQQDAjB2MQsw\nCQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy\nYW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz\nY2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAyMTMzMDBaFw0zNjExMTcyMTMz\nMDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH\nEw1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD\nVQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D\nAQcDQgAE65qceF3r/3b3dSTpuqEPaA9bRtt56H4yo8pLCo6MxpYvM8ruZMVD+WhR\nDP1TsXG9zJuK7/YnrOsqj64BCol16qNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud\nJQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgqmNkyXVG1mWcL4pP\nq2tBIBeY1xakBaITFlh8cK7dJGcwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD\nAgNIADBFAiEAvMyA5v5hdkxgFuzc3nDGJ6vnDc8RgIcHFqMmUc9vCRICICeCBufo\nPHX77wwAEhkU+YHgXSVkqLS/DOYldwP95Ag5\n-----END CERTIFICATE-----\n"
          }
        },
        "peer0.org1.example.com": {
          "url": "grpcs://org1-peer0.org1.svc.cluster.local:7051",
          "tlsCACerts": {
            "pem": "-----BEGIN CERTIFICATE-----\nMIICVzCCAf2gAwIBAgIQZqcuUSUySqGUQFksMlAc+zAKBggqhkjOPQQDAjB2MQsw\nCQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy\nYW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz\nY2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAyMTMzMDBaFw0zNjExMTcyMTMz\nMDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH\nEw1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD\nVQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D\nAQcDQgAE65qceF3r/3b3dSTpuqEPaA9bRtt56H4yo8pLCo6MxpYvM8ruZMVD+WhR\nDP1TsXG9zJuK7/YnrOsqj64BCol16qNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud\nJQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgqmNkyXVG1mWcL4pP\nq2tBIBeY1xakBaITFlh8cK7dJGcwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD\nAgNIADBFAiEAvMyA5v5hdkxgFuzc3nDGJ6vnDc8RgIcHFqMmUc9vCRICICeCBufo\nPHX77wwAEhkU+YHgXSVkqLS/DOYldwP95Ag5\n-----END CERTIFICATE-----\n"
          }
        },
        "peer1.org1.example.com": {
          "url": "grpcs://org1-peer1.org1.svc.cluster.local:7051",
          "tlsCACerts": {
            "pem": "-----BEGIN CERTIFICATE-----\nMIICVzCCAf2gAwIBAgIQZqcuUSUySqGUQFksMlAc+zAKBggqhkjOPQQDAjB2MQsw\nCQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy\nYW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz\nY2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAyMTMzMDBaFw0zNjExMTcyMTMz\nMDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH\nEw1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD\nVQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D\nAQcDQgAE65qceF3r/3b3dSTpuqEPaA9bRtt56H4yo8pLCo6MxpYvM8ruZMVD+WhR\nDP1TsXG9zJuK7/YnrOsqj64BCol16qNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud\nJQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgqmNkyXVG1mWcL4pP\nq2tBIBeY1xakBaITFlh8cK7dJGcwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD\nAgNIADBFAiEAvMyA5v5hdkxgFuzc3nDGJ6vnDc8RgIcHFqMmUc9vCRICICeCBufo\nPHX77wwAEhkU+YHgXSVkqLS/DOYldwP95Ag5\n-----END CERTIFICATE-----\n"
          }
        }
      },
      "orderers": {
        "orderer0.example.com": {
          "url": "grpcs://orderer-orderer0.ord.svc.cluster.local:7050",
          "tlsCACerts": {
            "pem": "-----BEGIN CERTIFICATE-----\nMIICQjCCAemgAwIBAgIQcGaDwaYuUJGO/N20ht2lvTAKBggqhkjOPQQDAjBsMQsw\nCQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy\nYW5jaXNjbzEUMBIGA1UEChMLZXhhbXBsZS5jb20xGjAYBgNVBAMTEXRsc2NhLmV4\nYW1wbGUuY29tMB4XDTI2MTEyMDIxMzMwMFoXDTM2MTExNzIxMzMwMFowbDELMAkG\nA1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBGcmFu\nY2lzY28xFDASBgNVBAoTC2V4YW1wbGUuY29tMRowGAYDVQQDExF0bHNjYS5leGFt\ncGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABDcKS5sjPbgAj70B6QVu\nQH5UitxVmZy0RJup2NB3XsRTk3/+/FLYjj0RKsiVuZEn3aBZXfPun9hsy5K7nZw2\nBzKjbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYB\nBQUHAwEwKQYDVR0OBCIEIDay14delWhyKxV68GiRrbK4vdE/eL4k/EBaN++tC0ah\nMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgTwVw9zp4m59lBrW7\nUOYNKsbd2l0SowaaJlWCczv0UIMCIGmLyyrFDQ4u7MDY1LKF121ZLn4kBTExD7W2\nBpQ/9s5P\n-----END CERTIFICATE-----\n"
          }
        },
        "orderer1.example.com": {
          "url": "grpcs://orderer-orderer1.ord.svc.cluster.local:7050",
          "tlsCACerts": {
            "pem": "-----BEGIN CERTIFICATE-----\nMIICQjCCAemgAwIBAgIQcGaDwaYuUJGO/N20ht2lvTAKBggqhkjOPQQDAjBsMQsw\nCQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy\nYW5jaXNjbzEUMBIGA1UEChMLZXhhbXBsZS5jb20xGjAYBgNVBAMTEXRsc2NhLmV4\nYW1wbGUuY29tMB4XDTI2MTEyMDIxMzMwMFoXDTM2MTExNzIxMzMwMFowbDELMAkG\nA1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBGcmFu\nY2lzY28xFDASBgNVBAoTC2V4YW1wbGUuY29tMRowGAYDVQQDExF0bHNjYS5leGFt\ncGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABDcKS5sjPbgAj70B6QVu\nQH5UitxVmZy0RJup2NB3XsRTk3/+/FLYjj0RKsiVuZEn3aBZXfPun9hsy5K7nZw2\nBzKjbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYB\nBQUHAwEwKQYDVR0OBCIEIDay14delWhyKxV68GiRrbK4vdE/eL4k/EBaN++tC0ah\nMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgTwVw9zp4m59lBrW7\nUOYNKsbd2l0SowaaJlWCczv0UIMCIGmLyyrFDQ4u7MDY1LKF121ZLn4kBTExD7W2\nBpQ/9s5P\n-----END CERTIFICATE-----\n"
          }
        },
        "orderer2.example.com": {
          "url": "grpcs://orderer-orderer2.ord.svc.cluster.local:7050",
          "tlsCACerts": {
            "pem": "-----BEGIN CERTIFICATE-----\nMIICQjCCAemgAwIBAgIQcGaDwaYuUJGO/N20ht2lvTAKBggqhkjOPQQDAjBsMQsw\nCQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy\nYW5jaXNjbzEUMBIGA1UEChMLZXhhbXBsZS5jb20xGjAYBgNVBAMTEXRsc2NhLmV4\nYW1wbGUuY29tMB4XDTI2MTEyMDIxMzMwMFoXDTM2MTExNzIxMzMwMFowbDELMAkG\nA1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBGcmFu\nY2lzY28xFDASBgNVBAoTC2V4YW1wbGUuY29tMRowGAYDVQQDExF0bHNjYS5leGFt\ncGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABDcKS5sjPbgAj70B6QVu\nQH5UitxVmZy0RJup2NB3XsRTk3/+/FLYjj0RKsiVuZEn3aBZXfPun9hsy5K7nZw2\nBzKjbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYB\nBQUHAwEwKQYDVR0OBCIEIDay14delWhyKxV68GiRrbK4vdE/eL4k/EBaN++tC0ah\nMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgTwVw9zp4m59lBrW7\nUOYNKsbd2l0SowaaJlWCczv0UIMCIGmLyyrFDQ4u7MDY1LKF121ZLn4kBTExD7W2\nBpQ/9s5P\n-----END CERTIFICATE-----\n"
          }
        }
      },
      "certificateAuthorities": {
        "org1-ca": {
          "url": "https://org1-ca.org1.svc.cluster.local:7054",
          "caName": "ca",
          "tlsCACerts": {
            "pem": [
              "-----BEGIN CERTIFICATE-----\nMIICVzCCAf2gAwIBAgIQZqcuUSUySqGUQFksMlAc+zAKBggqhkjOPQQDAjB2MQsw\nCQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy\nYW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz\nY2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAyMTMzMDBaFw0zNjExMTcyMTMz\nMDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH\nEw1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD\nVQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D\nAQcDQgAE65qceF3r/3b3dSTpuqEPaA9bRtt56H4yo8pLCo6MxpYvM8ruZMVD+WhR\nDP1TsXG9zJuK7/YnrOsqj64BCol16qNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud\nJQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgqmNkyXVG1mWcL4pP\nq2tBIBeY1xakBaITFlh8cK7dJGcwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD\nAgNIADBFAiEAvMyA5v5hdkxgFuzc3nDGJ6vnDc8RgIcHFqMmUc9vCRICICeCBufo\nPHX77wwAEhkU+YHgXSVkqLS/DOYldwP95Ag5\n-----END CERTIFICATE-----\n"
            ]
          },
          "httpOptions": {
            "verify": true
          }
        }
      }
    }
  connection.yaml: |
    name: trade-org1
    version: "1.0.0"
    client:
      organization: Org1
      connection:
        timeout:
          peer:
            endorser: "300"
          orderer: "300"
    organizations:
      Org1:
        mspid: Org1MSP
        peers:
          - org1-peer-gateway-svc
          - peer0.org1.example.com
          - peer1.org1.example.com
        cryptoPath: crypto-config/peerOrganizations/org1.example.com/users/{username}@org1.example.com/msp
        certificateAuthorities:
          - org1-ca
    channels:
      mychannel:
        orderers:
          - orderer0.example.com
          - orderer1.example.com
          - orderer2.example.com
        peers:
          peer0.org1.example.com:
            endorsingPeer: true
            chaincodeQuery: true
            ledgerQuery: true
            eventSource: true
            discover: true
          peer1.org1.example.com:
            endorsingPeer: true
            chaincodeQuery: true
            ledgerQuery: true
            eventSource: true
            discover: true
    peers:
      org1-peer-gateway-svc:
        url: grpcs://org1-peer-gateway-svc.org1.svc.cluster.local:7051
        tlsCACerts:
          pem: |
            -----BEGIN CERTIFICATE-----
            MIICVzCCAf2gAwIBAgIQZqcuUSUySqGUQFksMlAc+zAKBggqhkjOPQQDAjB2MQsw
            CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
            YW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz
            Y2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAyMTMzMDBaFw0zNjExMTcyMTMz
            MDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH
            Ew1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD
            VQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D
            AQcDQgAE65qceF3r/3b3dSTpuqEPaA9bRtt56H4yo8pLCo6MxpYvM8ruZMVD+WhR
            DP1TsXG9zJuK7/YnrOsqj64BCol16qNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud
            JQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgqmNkyXVG1mWcL4pP
            q2tBIBeY1xakBaITFlh8cK7dJGcwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD
            AgNIADBFAiEAvMyA5v5hdkxgFuzc3nDGJ6vnDc8RgIcHFqMmUc9vCRICICeCBufo
            PHX77wwAEhkU+YHgXSVkqLS/DOYldwP95Ag5
            -----END CERTIFICATE-----
      peer0.org1.example.com:
        url: grpcs://org1-peer0.org1.svc.cluster.local:7051
        tlsCACerts:
          pem: |
            -----BEGIN CERTIFICATE-----
            MIICVzCCAf2gAwIBAgIQZqcuUSUySqGUQFksMlAc+zAKBggqhkjOPQQDAjB2MQsw
            CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
            YW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz
            Y2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAyMTMzMDBaFw0zNjExMTcyMTMz
            MDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH
            Ew1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD
            VQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D
            AQcDQgAE65qceF3r/3b3dSTpuqEPaA9bRtt56H4yo8pLCo6MxpYvM8ruZMVD+WhR
            DP1TsXG9zJuK7/YnrOsqj64BCol16qNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud
            JQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgqmNkyXVG1mWcL4pP
            q2tBIBeY1xakBaITFlh8cK7dJGcwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD
            AgNIADBFAiEAvMyA5v5hdkxgFuzc3nDGJ6vnDc8RgIcHFqMmUc9vCRICICeCBufo
            PHX77wwAEhkU+YHgXSVkqLS/DOYldwP95Ag5
            -----END CERTIFICATE-----
      peer1.org1.example.com:
        url: grpcs://org1-peer1.org1.svc.cluster.local:7051
        tlsCACerts:
          pem: |
            -----BEGIN CERTIFICATE-----
            MIICVzCCAf2gAwIBAgIQZqcuUSUySqGUQFksMlAc+zAKBggqhkjOPQQDAjB2MQsw
            CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
            YW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz
            Y2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAyMTMzMDBaFw0zNjExMTcyMTMz
            MDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH
            Ew1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD
            VQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D
            AQcDQgAE65qceF3r/3b3dSTpuqEPaA9bRtt56H4yo8pLCo6MxpYvM8ruZMVD+WhR
            DP1TsXG9zJuK7/YnrOsqj64BCol16qNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud
            JQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgqmNkyXVG1mWcL4pP
            q2tBIBeY1xakBaITFlh8cK7dJGcwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD
            AgNIADBFAiEAvMyA5v5hdkxgFuzc3nDGJ6vnDc8RgIcHFqMmUc9vCRICICeCBufo
            PHX77wwAEhkU+YHgXSVkqLS/DOYldwP95Ag5
            -----END CERTIFICATE-----
    orderers:
      orderer0.example.com:
        url: grpcs://orderer-orderer0.ord.svc.cluster.local:7050
        tlsCACerts:
          pem: |
            -----BEGIN CERTIFICATE-----
            MIICQjCCAemgAwIBAgIQcGaDwaYuUJGO/N20ht2lvTAKBggqhkjOPQQDAjBsMQsw
            CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
            YW5jaXNjbzEUMBIGA1UEChMLZXhhbXBsZS5jb20xGjAYBgNVBAMTEXRsc2NhLmV4
            YW1wbGUuY29tMB4XDTI2MTEyMDIxMzMwMFoXDTM2MTExNzIxMzMwMFowbDELMAkG
            A1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBGcmFu
            Y2lzY28xFDASBgNVBAoTC2V4YW1wbGUuY29tMRowGAYDVQQDExF0bHNjYS5leGFt
            cGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABDcKS5sjPbgAj70B6QVu
            QH5UitxVmZy0RJup2NB3XsRTk3/+/FLYjj0RKsiVuZEn3aBZXfPun9hsy5K7nZw2
            BzKjbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYB
            BQUHAwEwKQYDVR0OBCIEIDay14delWhyKxV68GiRrbK4vdE/eL4k/EBaN++tC0ah
            MA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgTwVw9zp4m59lBrW7
            UOYNKsbd2l0SowaaJlWCczv0UIMCIGmLyyrFDQ4u7MDY1LKF121ZLn4kBTExD7W2
            BpQ/9s5P
            -----END CERTIFICATE-----
      orderer1.example.com:
        url: grpcs://orderer-orderer1.ord.svc.cluster.local:7050
        tlsCACerts:
          pem: |
            -----BEGIN CERTIFICATE-----
            MIICQjCCAemgAwIBAgIQcGaDwaYuUJGO/N20ht2lvTAKBggqhkjOPQQDAjBsMQsw
            CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
            YW5jaXNjbzEUMBIGA1UEChMLZXhhbXBsZS5jb20xGjAYBgNVBAMTEXRsc2NhLmV4
            YW1wbGUuY29tMB4XDTI2MTEyMDIxMzMwMFoXDTM2MTExNzIxMzMwMFowbDELMAkG
            A1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBGcmFu
            Y2lzY28xFDASBgNVBAoTC2V4YW1wbGUuY29tMRowGAYDVQQDExF0bHNjYS5leGFt
            cGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABDcKS5sjPbgAj70B6QVu
            QH5UitxVmZy0RJup2NB3XsRTk3/+/FLYjj0RKsiVuZEn3aBZXfPun9hsy5K7nZw2
            BzKjbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYB
            BQUHAwEwKQYDVR0OBCIEIDay14delWhyKxV68GiRrbK4vdE/eL4k/EBaN++tC0ah
            MA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgTwVw9zp4m59lBrW7
            UOYNKsbd2l0SowaaJlWCczv0UIMCIGmLyyrFDQ4u7MDY1LKF121ZLn4kBTExD7W2
            BpQ/9s5P
            -----END CERTIFICATE-----
      orderer2.example.com:
        url: grpcs://orderer-orderer2.ord.svc.cluster.local:7050
        tlsCACerts:
          pem: |
            -----BEGIN CERTIFICATE-----
            MIICQjCCAemgAwIBAgIQcGaDwaYuUJGO/N20ht2lvTAKBggqhkjOPQQDAjBsMQsw
            CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
            YW5jaXNjbzEUMBIGA1UEChMLZXhhbXBsZS5jb20xGjAYBgNVBAMTEXRsc2NhLmV4
            YW1wbGUuY29tMB4XDTI2MTEyMDIxMzMwMFoXDTM2MTExNzIxMzMwMFowbDELMAkG
            A1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBGcmFu
            Y2lzY28xFDASBgNVBAoTC2V4YW1wbGUuY29tMRowGAYDVQQDExF0bHNjYS5leGFt
            cGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABDcKS5sjPbgAj70B6QVu
            QH5UitxVmZy0RJup2NB3XsRTk3/+/FLYjj0RKsiVuZEn3aBZXfPun9hsy5K7nZw2
            BzKjbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUEFjAUBggrBgEFBQcDAgYIKwYB
            BQUHAwEwKQYDVR0OBCIEIDay14delWhyKxV68GiRrbK4vdE/eL4k/EBaN++tC0ah
            MA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgTwVw9zp4m59lBrW7
            UOYNKsbd2l0SowaaJlWCczv0UIMCIGmLyyrFDQ4u7MDY1LKF121ZLn4kBTExD7W2
            BpQ/9s5P
            -----END CERTIFICATE-----
    certificateAuthorities:
      org1-ca:
        url: https://org1-ca.org1.svc.cluster.local:7054
        caName: ca
        tlsCACerts:
          pem:
            - |
              -----BEGIN CERTIFICATE-----
              MIICVzCCAf2gAwIBAgIQZqcuUSUySqGUQFksMlAc+zAKBggqhkjOPQQDAjB2MQsw
              CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
              YW5jaXNjbzEZMBcGA1UEChMQb3JnMS5leGFtcGxlLmNvbTEfMB0GA1UEAxMWdGxz
              Y2Eub3JnMS5leGFtcGxlLmNvbTAeFw0yNjExMjAyMTMzMDBaFw0zNjExMTcyMTMz
              MDBaMHYxCzAJBgNVBAYTAlVTMRMwEQYDVQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQH
              Ew1TYW4gRnJhbmNpc2NvMRkwFwYDVQQKExBvcmcxLmV4YW1wbGUuY29tMR8wHQYD
              VQQDExZ0bHNjYS5vcmcxLmV4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0D
              AQcDQgAE65qceF3r/3b3dSTpuqEPaA9bRtt56H4yo8pLCo6MxpYvM8ruZMVD+WhR
              DP1TsXG9zJuK7/YnrOsqj64BCol16qNtMGswDgYDVR0PAQH/BAQDAgGmMB0GA1Ud
              JQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATApBgNVHQ4EIgQgqmNkyXVG1mWcL4pP
              q2tBIBeY1xakBaITFlh8cK7dJGcwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQD
              AgNIADBFAiEAvMyA5v5hdkxgFuzc3nDGJ6vnDc8RgIcHFqMmUc9vCRICICeCBufo
              PHX77wwAEhkU+YHgXSVkqLS/DOYldwP95Ag5
              -----END CERTIFICATE-----
        httpOptions:
          verify: true
