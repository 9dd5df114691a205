# The disk of the old network, and the terminal of its administrators.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: old}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: tools}
spec:
  terminationGracePeriodSeconds: 1
  volumes: [{name: old, persistentVolumeClaim: {claimName: old}}]
  containers:
    - name: tools
      image: hyperledger/fabric-tools:2.5.16
      command: [sleep, infinity]
      workingDir: /old
      volumeMounts: [{name: old, mountPath: /old}]
