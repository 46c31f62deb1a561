# The gateway's image in your registry. Required.
image: ""
imagePullSecrets: []
replicas: 2

# Your service. It must listen only on 127.0.0.1, so that no client bypasses the gateway.
app:
  image: ""  # required
  port: 3000
  # Without a health path, the pod is ready when the port accepts connections.
  healthPath: ""
  # Further fields of its container, such as env, resources and volumeMounts.
  container: {}
  volumes: []

store:
  # Required, and without the password: postgres://nebis@postgres/nebis
  url: ""
  # Each new pod first runs `nebis migrate up`. Turn it off for Redis, which has no tables.
  migrate: true

# A Secret with the keys db-password and dashboard-users. The default is RELEASE-nebis.
# All its keys are files in /run/secrets/nebis.
secretName: ""

# The addresses or networks of the Ingress controller or other proxies in front, such as [10.42.0.0/16].
# The gateway replaces the X-Forwarded-For, -Proto and -Host of every other client.
trustedProxies: []

# How long a stopping pod waits for running requests.
drainSeconds: 30

# Further settings, as below `nebis.idempotent`. They override the chart's. A literal secret is refused.
# `service` is the release's name. Set it if releases of one name share a database, or before you rename a release.
settings: {}

# Of the gateway's container. A variable from a secretKeyRef can fill a placeholder ${NAME} in `settings`.
env: []
resources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 256Mi}

service:
  type: ClusterIP
  port: 80
  annotations: {}

# Fields of the pod.
podAnnotations: {}
podLabels: {}
podSecurityContext: {}
serviceAccountName: ""
priorityClassName: ""
nodeSelector: {}
affinity: {}
tolerations: []
topologySpreadConstraints: []
