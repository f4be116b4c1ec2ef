# See docs/containers.md.

fullnameOverride: "" # the name of the objects, by default that of the release; fixed at installation

# Build it from the Containerfile, and push it to your registry.
image: localhost/troupe:latest
imagePullPolicy: IfNotPresent
imagePullSecrets: [] # names of secrets

replicas: 3 # brokers
controllers: 3 # how many of them also vote; fixed at installation
allowScaleDown: false # confirms that the brokers to be removed have been drained

storage: # of each broker; fixed at installation
  size: 20Gi
  className: ""

journal: # a second volume for each broker's journal; fixed at installation
  size: "" # such as 4Gi; empty keeps the journal on the first volume
  className: ""

resources: # the memory limit sets a node's memory budget
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

nodeSelector: {}
tolerations: []
affinity: {} # without podAntiAffinity, pods prefer different hosts
podAnnotations: {}
serviceAnnotations: {} # of the bootstrap address
extraEnv: [] # these three as in a pod
extraVolumes: []
extraVolumeMounts: []
ipv6: false # listens on IPv6 too
terminationGracePeriodSeconds: 604800 # how long a deleted pod may wait until it is safe to stop
serviceAccountName: "" # an existing one, such as for web identity

# Spreads the pods over zones, and makes each one's zone its rack. Needs Kubernetes 1.35, which tells a pod its zone.
racks:
  enabled: false

# ca.pem, node-ID.pem and node-ID.key from `troupe cert`, for mutual TLS between the nodes.
peerCertificates:
  secretName: "" # by default RELEASE-certificates

# TLS for clients.
tls:
  secretName: "" # with tls.crt and tls.key
  requireClientCertificate: false # signed by ca.crt of that secret

# Logins for clients.
sasl:
  secretName: "" # with `password`, the first password of the user below
  user: admin # a super user
  superUsers: [] # further ones, such as "User:native" for actors
  acls: true # other users may do only what ACLs allow

# A Service for each broker, for clients outside Kubernetes.
external:
  host: "" # what they connect to, such as "{name}.kafka.example.com"; {name} is the pod's name
  type: LoadBalancer # on port 9094; or NodePort
  firstNodePort: 30092 # plus the broker's id
  annotations: {} # {name} expands in these too
  sourceRanges: [] # the CIDR ranges that may connect; by default all
  insecure: false # allows it without TLS and authentication

# Passwords and certificates for actors, such as the password_file of a postgres_source. Each key of the secret is a file
# in /etc/troupe/secrets, which becomes the first of the nodes' file_directories.
actorSecrets:
  secretName: ""

# For tiered storage and backups. A file_sink uses the same server and keys, for a URL in options.allowed_urls.
objectStore:
  url: "" # s3://BUCKET/PREFIX; empty if only actors use a bucket
  endpoint: ""
  region: ""
  deletionDelay: "" # how long deleted objects stay, such as 7d
  secretName: "" # with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY

schemaRegistry:
  enabled: false # on port 8081

# Actors and topics over plain HTTP. Name the origins of your web pages in options.http_allowed_origins.
httpListener:
  enabled: false # on port 8080

# Nodes that run only actors. Their ids start at 100.
workers:
  replicas: 0
  image: "" # with your own actors; by default the brokers' image
  storage:
    size: 5Gi
    className: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi}

# Applied at each install and upgrade. The entries have the keys of a topology file. A removed user, ACL or quota
# is deleted. A removed topic or actor stays.
topology:
  topics: [] # such as {name: orders, partitions: 6, retention.ms: 30d}
  users: [] # such as {name: billing, secretName: billing}; secretKey names another key than `password`
  acls: [] # these need sasl.secretName, with sasl.acls on
  quotas: []
  groups: []
  actors: [] # a script (type: lua) needs options.allow_scripts: true
  allowDataLoss: false # confirms changes that discard data, such as a shorter retention
  waitSeconds: 240 # for all pods to be ready; keep Helm's --timeout a minute longer
  clientSecretName: "" # with tls.crt and tls.key, if the brokers require a client certificate

monitoring:
  podMonitor: false # for the Prometheus Operator
  rules: false # the alerts, as a PrometheusRule
  dashboard: false # a ConfigMap for Grafana's sidecar
  labels: {} # on those three

networkPolicy:
  enabled: true

# Further options of every node, such as `log_retention_ms: 3d`. The nodes check them when they start.
options:
  log_format: json
  auto_balance: true
