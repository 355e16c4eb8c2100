# Build the image from deploy/docker/Dockerfile, and push it to your registry.
image:
  registry: ""  # Default: global.imageRegistry, unless the repository names one.
  repository: balsa
  tag: ""  # Default: the chart's appVersion.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []  # Besides global.imagePullSecrets.

# Raft groups, which share the hash slots. Slots move to new groups, and away from those that leave.
groups: 1
# Nodes of each Raft group. Three survive one failure, and five survive two.
replicas: 3
# Accept a change whose restarts stop a group: one of two nodes, or one with a node down.
allowDowntime: false

auth:
  # A Secret with the keys `password` (clients) and `cluster-password` (nodes). Empty: the chart makes
  # one with random passwords, and keeps it. Tools that only render templates, such as Argo CD, need their own.
  existingSecret: ""
  existingSecretPasswordKey: password
  # In place of the random ones. A change reaches the running nodes without a restart.
  password: ""
  clusterPassword: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager makes it.
  existingSecret: ""
  # With a Secret. allow: nodes accept TLS and plaintext. prefer: they also call each other with TLS.
  # require: they accept only TLS. A running cluster takes these steps one upgrade at a time.
  mode: require
  # Whether clients need a certificate: "yes", "optional" or "no".
  authClients: "no"

# More lines of redis.conf. A change restarts the nodes, one at a time.
config: ""

persistence:
  # It can grow if the StorageClass has allowVolumeExpansion.
  size: 10Gi
  storageClass: ""  # "-": none. Empty: global.storageClass at the installation, or else the default class.
  # Of the claims. A later change is refused, with the steps.
  labels: {}
  annotations: {}
persistentVolumeClaimRetentionPolicy:
  whenDeleted: Retain  # Delete: a group's claims go with `helm uninstall`, or once it has given its slots away.
  whenScaled: Retain  # The only choice, so that a mistaken `kubectl scale` can be undone.

# A node sizes its heap to the memory limit: allow twice the dataset.
resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }

# Where the nodes of a group run. `required` leaves a pod pending rather than break the rule.
spread:
  hosts: required  # or preferred
  zones: preferred  # or required
# The zone in which each group's leader should be. Group 0 takes the first, and a short list is repeated.
# The pods need the label topology.kubernetes.io/zone. A change restarts the groups concerned.
leaderZones: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
# A podAntiAffinity here replaces spread.hosts, and these constraints replace spread.zones.
affinity: {}
topologySpreadConstraints: []
podDisruptionBudget:
  enabled: true

# They cannot change after the installation.
nameOverride: ""
fullnameOverride: ""
commonLabels: {}
commonAnnotations: {}
podLabels: {}
podAnnotations: {}

# Keys of these four replace the chart's own. Pods run as user and group 1000, or as OpenShift assigns, with a
# read-only root and no capabilities.
podSecurityContext: {}
containerSecurityContext: {}
livenessProbe: {}
readinessProbe: {}
terminationGracePeriodSeconds: 30

serviceAccount:
  create: false
  name: ""
  annotations: {}

# For the nodes, in Kubernetes's own format. All but the sidecars also go to the job that tries a change,
# so what they refer to must exist before the upgrade.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []
# More manifests, which may be templates.
extraObjects: []

# The pods of the chart's jobs.
jobs:
  podLabels: {}
  podAnnotations: {}
  resources: {}  # Not for backups. Default: 100m of CPU, and 128Mi to 512Mi.

networkPolicy:
  enabled: false
  # NetworkPolicy peers that may reach the Redis ports (default: this namespace) and the HTTP port.
  clients: []
  monitors: []

# The Service NAME-standalone, for programs: behind it the cluster is one ordinary Redis. It leads to the
# nodes' raft.standalone-port, so turn it off for an image of balsa 0.2.
standaloneService:
  enabled: true
  type: ClusterIP
  port: 6379
  annotations: {}
# The Service NAME, for cluster clients and tools. It leads to the nodes' main port, which proxies too.
# Both also take labels, nodePort, clusterIP, loadBalancerClass, loadBalancerSourceRanges and externalTrafficPolicy.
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
# balsa's alerts for this release.
prometheusRule:
  enabled: false
  labels: {}
  job: ""  # The `job` label of the nodes' metrics. Default: the PodMonitor's.
  disabled: []  # Names of alerts to leave out.
  additionalRules: []

backup:
  enabled: false
  schedule: "0 3,15 * * *"
  # An rclone remote:path, such as store:my-bucket/balsa; or /backups, with existingClaim.
  to: ""
  # A volume claim to mount at /backups. For a restore, all pods must be able to mount it at once.
  existingClaim: ""
  # An ACL user, whose password is BALSA_PASSWORD in existingSecret. Default: the nodes' own login.
  user: ""
  keep: 14
  # A Secret whose keys become the environment, such as RCLONE_CONFIG_STORE_TYPE.
  existingSecret: ""
  serviceAccountName: ""
  # Verifying loads the dataset, so the job needs as much memory as a node. Default: `resources`.
  resources: {}

# Fills the volumes of a new release from a backup. `groups` must be that of the backup.
restore:
  backup: ""  # latest, a name from `balsa-backup list`, or an http(s) URL.
  from: ""  # Default: backup.to.
  existingSecret: ""  # Default: backup.existingSecret.
