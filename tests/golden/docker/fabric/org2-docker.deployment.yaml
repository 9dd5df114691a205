---
# Source: docker/deployment.yaml.j2
apiVersion: apps/v1
kind: Deployment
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
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-cffa481a9dfd974dcba4
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: org2-docker
  template:
    metadata:
      labels:
        app: org2-docker
        app.kubernetes.io/component: docker
        app.kubernetes.io/instance: workshop
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: docker
        app.kubernetes.io/part-of: workshop
        org: org2
    spec:
      serviceAccountName: org2-docker
      automountServiceAccountToken: false
      enableServiceLinks: false
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      containers:
        - name: dind
          image: docker.io/library/docker:28.5.1-dind
          imagePullPolicy: IfNotPresent
          args:
            - dockerd
            - --host=unix:///var/run/docker.sock
            - --host=tcp://0.0.0.0:2375
            - --tls=false
          securityContext:
            privileged: true
            runAsNonRoot: false
            runAsUser: 0
            runAsGroup: 0
          ports:
            - name: docker
              containerPort: 2375
              protocol: TCP
          startupProbe:
            exec:
              command:
                - docker
                - --host
                - unix:///var/run/docker.sock
                - version
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          readinessProbe:
            tcpSocket:
              port: docker
            periodSeconds: 5
          livenessProbe:
            exec:
              command:
                - docker
                - --host
                - unix:///var/run/docker.sock
                - version
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /var/lib/docker
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: org2-docker
