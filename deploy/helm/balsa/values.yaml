# Build the image from deploy/docker/Dockerfile, and push it to your registry.
image:
  repository: balsa
  tag: ""  # Default: the chart's appVersion.
  pullPolicy: IfNotPresent
  pullSecrets: []

# Raft groups, which share the hash slots. A Job links new ones and moves slots to them. Before you
# lower this, empty the last groups with `balsa-admin cluster remove`.
groups: 1
# Nodes of each Raft group. Three survive one failure, and five survive two.
replicas: 3

auth:
  # A Secret with the keys `password` (clients) and `cluster-password` (nodes). Empty: the chart makes
  # one with random passwords, and keeps it. Tools that only render templates, such as Argo CD, need their own.
  existingSecret: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager makes it. With it the nodes take only TLS.
  existingSecret: ""
  # Whether clients need a certificate: "yes", "optional" or "no".
  authClients: "no"

# More lines of redis.conf. A change restarts the nodes, one at a time.
config: ""

persistence:
  size: 10Gi
  storageClass: ""

# A node sizes its heap to the memory limit: allow twice the dataset.
resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }

# Where the nodes of a group run. `required` leaves a pod pending rather than break the rule.
spread:
  hosts: required  # or preferred
  zones: preferred  # or required
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}

# The Service NAME-standalone, for programs: behind it the cluster is one ordinary Redis. It leads to the
# nodes' raft.standalone-port, so turn it off for an image of balsa 0.2.
standaloneService:
  enabled: true
  type: ClusterIP
  port: 6379
  annotations: {}
# The Service NAME, for cluster clients and tools. It leads to the nodes' main port, which proxies too.
service:
  type: ClusterIP
  port: 6379
  annotations: {}
clusterDomain: cluster.local

# A PodMonitor for the Prometheus Operator.
podMonitor:
  enabled: false
  interval: 15s
  labels: {}
  # Required: a Secret with `username` and `password` of an ACL user that has +info.
  existingSecret: ""

backup:
  enabled: false
  schedule: "0 3,15 * * *"
  # An rclone remote:path, such as store:my-bucket/balsa.
  to: ""
  keep: 14
  # A Secret whose keys become the environment, such as RCLONE_CONFIG_STORE_TYPE.
  existingSecret: ""
  serviceAccountName: ""
  # Verifying loads the dataset, so the job needs as much memory as a node. Default: `resources`.
  resources: {}
