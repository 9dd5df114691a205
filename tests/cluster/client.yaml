# A pod in which `run` starts the client of samples/app.
apiVersion: v1
kind: Pod
metadata:
  name: client
spec:
  # Only then does a process collect the zombies that `timeout` leaves.
  shareProcessNamespace: true
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: client
    image: curlimages/curl:8.16.0
    command: [sleep, infinity]
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
