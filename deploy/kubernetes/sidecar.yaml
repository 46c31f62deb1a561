# A service with the gateway in each pod, for Kubernetes 1.29 or newer. Replace `shop`, the two images and the
# database's address, and create the secret:
#
#   echo "admin:$(openssl passwd -6)" >dashboard-users
#   kubectl create secret generic shop-nebis --from-file=dashboard-users --from-literal=db-password=...
#
# Settle records as `admin` on http://127.0.0.1:9090/, or use the command line:
#
#   kubectl port-forward deployment/shop 9090
#   kubectl exec deployment/shop -c nebis -- nebis records list --status unknown --config /etc/nebis/nebis.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-nebis
data:
  nebis.yaml: |
    nebis:
      idempotent:
        service: shop  # each service that shares the database needs its own name
        gateway:
          listen: 0.0.0.0:8080
          admin: 0.0.0.0:9090
          upstream: http://127.0.0.1:3000
          drain-notice-millis: 5s
          max-buffered-bytes: 128MiB
        dashboard:
          password-file: /run/secrets/nebis/dashboard-users
          operators: [admin]
        datasources:
          primary:
            driver: postgres
            address: postgres:5432
            database: nebis
            username: nebis
            password-file: /run/secrets/nebis/db-password
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      terminationGracePeriodSeconds: 60  # longer than the gateway's drain notice and drain timeout
      initContainers:
        # Creates or upgrades the tables. With a wrong address or password it fails, so a roll-out keeps the old pods.
        - name: nebis-migrate
          image: &image example.com/nebis:0.9.0
          args: [migrate, up, --config, /etc/nebis/nebis.yaml]
          resources: &resources
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
          securityContext: &security
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            seccompProfile: {type: RuntimeDefault}
          volumeMounts: &mounts  # the gateway reloads changed files; a subPath mount would not be updated
            - {name: nebis, mountPath: /etc/nebis, readOnly: true}
            - {name: secrets, mountPath: /run/secrets/nebis, readOnly: true}
        # With `restartPolicy: Always`, this container starts before the gateway and stops after it. If both stopped at
        # once, running requests would end with an unknown outcome.
        - name: shop
          image: example.com/shop:1.0  # it must listen on 127.0.0.1:3000 only
          restartPolicy: Always
      containers:
        - name: nebis
          image: *image
          args: [gateway, --config, /etc/nebis/nebis.yaml]
          ports:
            - {name: http, containerPort: 8080}
            - {name: admin, containerPort: 9090}
          startupProbe:  # the gateway waits for its database before it listens
            httpGet: {path: /livez, port: admin}
            periodSeconds: 2
            failureThreshold: 60
          readinessProbe:  # fails until the service accepts connections
            httpGet: {path: /healthz, port: admin}
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /livez, port: admin}
          resources: *resources
          securityContext: *security
          volumeMounts: *mounts
      volumes:
        - name: nebis
          configMap: {name: shop-nebis}
        - name: secrets
          secret: {secretName: shop-nebis}
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: {app: shop}
  ports:
    - {name: http, port: 80, targetPort: http}
