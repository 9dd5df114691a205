---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: harbor-job-network
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: harbor
    fabkube/job: harbor
data:
  harbor.fabric.pem: |
    -----BEGIN CERTIFICATE-----
    MIICXjCCAgWgAwIBAgIQeIeNRhgGBk0jNW1+ZqmEmzAKBggqhkjOPQQDAjB6MQsw
    CQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQGA1UEBxMNU2FuIEZy
    YW5jaXNjbzEbMBkGA1UEChMSaGFyYm9yLmV4YW1wbGUuY29tMSEwHwYDVQQDExh0
    bHNjYS5oYXJib3IuZXhhbXBsZS5jb20wHhcNMjYxMjE4MDIzOTAwWhcNMzYxMjE1
    MDIzOTAwWjB6MQswCQYDVQQGEwJVUzETMBEGA1UECBMKQ2FsaWZvcm5pYTEWMBQG
    A1UEBxMNU2FuIEZyYW5jaXNjbzEbMBkGA1UEChMSaGFyYm9yLmV4YW1wbGUuY29t
    MSEwHwYDVQQDExh0bHNjYS5oYXJib3IuZXhhbXBsZS5jb20wWTATBgcqhkjOPQIB
    BggqhkjOPQMBBwNCAATiKRQHpHkBOTjcVa1fuzk3fk6fmAqbgf/874wNZlxpTswD
    S88t/v+8a2LyireEkaEb4crhSdOl8EjeLFet+kPIo20wazAOBgNVHQ8BAf8EBAMC
    AaYwHQYDVR0lBBYwFAYIKwYBBQUHAwIGCCsGAQUFBwMBMCkGA1UdDgQiBCD/OXkz
    +UlJ8Kbv1eWa9oY7ByzbljTnh5o6CPxCWUQQ0DAPBgNVHRMBAf8EBTADAQH/MAoG
    CCqGSM49BAMCA0cAMEQCIF0jTuQe3Sr6/7x6m97coBoh3rgJF9W7eKidEEleb5Dk
    AiBzzsynDfmX3BWCq0yBMfj5IGmdJT4mP96jKJ1+qHAymA==
    -----END CERTIFICATE-----
  harbororderer.fabric.pem: |
    -----BEGIN CERTIFICATE-----
    MIIChDCCAiugAwIBAgIQVlmDu3BX9AVgSvUA8vv/xjAKBggqhkjOPQQDAjCBjDEL
    MAkGA1UEBhMCVVMxEzARBgNVBAgTCkNhbGlmb3JuaWExFjAUBgNVBAcTDVNhbiBG
    cmFuY2lzY28xJDAiBgNVBAoTG29yZGVyZXJzLmhhcmJvci5leGFtcGxlLmNvbTEq
    MCgGA1UEAxMhdGxzY2Eub3JkZXJlcnMuaGFyYm9yLmV4YW1wbGUuY29tMB4XDTI2
    MTIxODAyMzkwMFoXDTM2MTIxNTAyMzkwMFowgYwxCzAJBgNVBAYTAlVTMRMwEQYD
    VQQIEwpDYWxpZm9ybmlhMRYwFAYDVQQHEw1TYW4gRnJhbmNpc2NvMSQwIgYDVQQK
    ExtvcmRlcmVycy5oYXJib3IuZXhhbXBsZS5jb20xKjAoBgNVBAMTIXRsc2NhLm9y
    ZGVyZXJzLmhhcmJvci5leGFtcGxlLmNvbTBZMBMGByqGSM49AgEGCCqGSM49AwEH
    A0IABAn9wMFW1aas5ebJ7iRjK1+o8SVZB5It5frHzRUJI6G0DWlzK5zhXkxPfp5s
    ZdEC0Vf43vU6nqVdw+bVuseW0lCjbTBrMA4GA1UdDwEB/wQEAwIBpjAdBgNVHSUE
    FjAUBggrBgEFBQcDAgYIKwYBBQUHAwEwKQYDVR0OBCIEIEE4s+Ha9lkywzF1e+TA
    s2c3VWGLBI42vjEVjc8ikyKwMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwID
    RwAwRAIget3BgWBSNHIb83henr86si1wPrPkY5I0ohE1PxBKEJcCIEvLUs/MhYzL
    8xO4rCtJ3UN3ZoTjn+l5g9l7J982ocjF
    -----END CERTIFICATE-----
