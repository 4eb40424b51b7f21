# One validator; see docs/operate/deploy.md#kubernetes. Secrets and the genesis are named here, never contained.

image:
  repository: ""  # Required: where you pushed the output of `make image`.
  tag: ""  # Default: the chart's appVersion.
  digest: ""  # sha256:..., instead of the tag.
  pullPolicy: IfNotPresent
  pullSecrets: []  # Names of Secrets.

validator:
  name: ""  # The `validator` label of its metrics. Default: the release's name.
  newcomer: false  # Its key joins the committee in a later epoch.

store:
  url: ""  # Required: s3://, azure:// or gcs://.
  id: ""  # Printed by `zef validator init` and `zef store id`. Required, unless the job below creates the store.
  # Required: the URL of the external anchor, another bucket that is never backed up or restored.
  # Copy the anchor's and the store's URL exactly from zef.toml. The store's credentials must allow writes to the anchor.
  # Only settings.accept-rollback-risk allows none. The key then signs twice if the store is ever restored.
  anchor: ""
  credentialsSecret: ""  # Secret with variables such as AWS_ACCESS_KEY_ID. Empty: use a workload identity.

# A job that checks and initialises the store before any server is installed. Never use it for a key that has voted.
# With store.anchor, it also enrols a store that no worker has used yet.
init:
  enabled: false
  index: null  # Required: the validator's index in the committee, counting from 0.
  # Required without store.id: the last day (YYYY-MM-DD, UTC, at most 7 days ahead) on which it may initialise.
  until: ""
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}

genesisConfigMap: zef-genesis  # Holds genesis.json and network.json.
tlsSecret: zef-tls  # Holds the internal certificates. Each pod mounts only those of its role.
key:
  secret: zef-key  # Holds validator.key and passphrase; with a pkcs11: URI, the PIN as passphrase.
  uri: ""  # A key in an HSM or a KMS, instead of validator.key.

# Merged into the configuration file (docs/reference/configuration.md). A nested map is a role's table.
settings:
  log-format: json
  worker:
    flushes-per-second: 40  # Lower values cut the store's bill and add latency. 0: no limit.
  balancer:
    max-connections: 4096
    held-mib: 256

worker:
  # A pool needs the cluster's metrics server, and shares the certificate `pool`.
  mode: statefulset  # statefulset: zef's controller scales. pool: a HorizontalPodAutoscaler scales a Deployment.
  min: 2
  max: 16  # As a StatefulSet, each needs a certificate.
  targetCpu: 600m  # Pool: CPU use per worker at which the autoscaler aims. A worker can use about one core.
  scaleDownWindowSeconds: 600  # Pool: the peak load of this period decides whether a worker is removed.
  resources:  # No CPU limit: throttling would hide load from the autoscaler.
    requests: {cpu: "2", memory: 4Gi}
    limits: {memory: 4Gi}

balancer:
  replicas: 2
  service:
    type: LoadBalancer
    port: 7000
    annotations: {}
  tls:
    secret: ""  # A Secret of type kubernetes.io/tls, which adds a port for tls:// clients.
    port: 7443
    only: false  # Leave the port without TLS out of the public Service.
  resources:
    requests: {cpu: "1", memory: 512Mi}
    limits: {memory: 1Gi}

controller:
  replicas: 2
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 256Mi}

# Keeps the key out of the workers.
signer:
  enabled: false
  replicas: 2
  credentialsSecret: ""  # Read-only store credentials. Default: store.credentialsSecret.
  resources:
    requests: {cpu: 100m, memory: 64Mi}
    limits: {memory: 256Mi}

# The HTTP API and the web wallet. Clients learn its URL from settings.controller.gateway-url.
gateway:
  enabled: false
  replicas: 2
  service:
    type: ClusterIP
    port: 8080
    annotations: {}
  tls:
    secret: ""  # A Secret of type kubernetes.io/tls, with which the gateway serves HTTPS.
  ingress:
    host: ""  # Creates an Ingress.
    className: ""
    tlsSecret: ""
    annotations: {}
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 1Gi}

# For every pod. Each role above, and init, takes the same keys for its own pods.
common:
  env: []
  volumes: []
  volumeMounts: []
  podLabels: {}
  podAnnotations: {}
  podSpec: {}  # Fields of the pod, such as nodeSelector, tolerations, affinity or priorityClassName.
  serviceAccountAnnotations: {}  # The workload identity for the store. Gateways do not get these.

networkPolicy:
  enabled: true
  metricsFrom:  # The peers that may read the metrics.
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: prometheus

monitoring:
  podMonitor: false  # These two need the Prometheus Operator.
  rules: false  # Enable them in one release per Prometheus.
  dashboard: false  # A ConfigMap labelled grafana_dashboard.
  labels: {}  # By which the operator selects them.
