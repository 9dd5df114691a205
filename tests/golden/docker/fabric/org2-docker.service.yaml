---
# Source: docker/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org2-docker
  namespace: fabric
  labels:
    app: org2-docker
    app.kubernetes.io/component: docker
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: docker
    app.kubernetes.io/part-of: workshop
    org: org2
  annotations:
    checksum/manifest: sha256-3aed962eba1537610db1
spec:
  type: ClusterIP
  selector:
    app: org2-docker
  ports:
    - name: docker
      port: 2375
      protocol: TCP
      appProtocol: tcp
      targetPort: docker
