# single: one pod. group: a primary and replicas that fail over, and are one plain server to clients. cluster: slots over several primaries.
# After the install it can change only from single to group.
mode: group

image:
  repository: tessera
  # The chart's appVersion by default. Quote a tag such as '1.10' or '0123', which YAML would read as another number.
  tag: ''
  pullPolicy: IfNotPresent
  pullSecrets: []

group:
  # 3 or 5, with the witness if there is one.
  members: 3
  # Whether every pod tells clients that it is the primary, as valkey-glide and StackExchange.Redis need behind the Service.
  presentAsPrimary: true

cluster:
  primaries: 3
  # The replicas of each primary.
  replicas: 1
  # Whether every node answers for all keys, for clients without cluster support.
  forward: false

# Whether pod 0 only votes, and holds no data. In a cluster it is one more pod, which one or two primaries need to fail over.
witness: false

auth:
  # A Secret with the password. Without one the chart generates a password at the install, which upgrades and rollbacks leave alone.
  existingSecret: ''
  passwordKey: password
  # While the Secret has this key, its password is accepted too.
  secondPasswordKey: second-password

# Users other than `default`, each with ACL rules and a Secret that has the password:
#   app: { rules: '~app:* &* +@all -@admin', existingSecret: app, passwordKey: password }
# While that Secret also has the key with `second-` before it, that password is accepted too.
users: {}

tls:
  # A Secret with tls.crt, tls.key and ca.crt, which turns TLS on. Pods show the certificate to each other as clients too.
  existingSecret: ''
  # The kubelet has no certificate, so with this the HTTP port stays without TLS.
  requireClientCertificates: false

# The cores that a pod plans its threads for. From 4 on it has a shard and an I/O thread for each.
cores: 2

resources:
  requests:
    cpu: 500m
  limits:
    # maxmemory follows from it. The request is the same unless you set one.
    memory: 2Gi

# The share that maxmemory gets of what the process itself leaves of the memory limit. The rest is for fragmentation,
# clients' buffers and the replication backlog. If they need more, the server evicts or refuses writes sooner.
maxmemoryPercent: 85

persistence:
  # Without it the files last as long as their pod. A cluster needs it.
  enabled: true
  # An upgrade that raises it is refused with the commands that grow the volumes.
  size: 8Gi
  storageClass: ''

archive:
  # s3://BUCKET/PATH turns continuous backup on.
  url: ''
  endpoint: ''
  region: ''
  retention: 7d
  # Whether a single server or a group that has lost all volumes loads the archive.
  restoreIfEmpty: false
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. A web identity needs serviceAccount.annotations instead.
  credentialsSecret: ''
  # A Secret whose entry `key` encrypts the archive.
  keySecret: ''

# More directives of cluster.conf, such as `maxmemory-policy: allkeys-lru`. A list gives a line for each element.
config: {}

service:
  type: ClusterIP
  port: 6379
  annotations: {}

serviceAccount:
  annotations: {}

# required: no two pods share a host, or no zone has two pods more than another. preferred: as far as the scheduler can.
spread:
  hosts: preferred
  zones: preferred

disruptionBudget:
  enabled: true

networkPolicy:
  # A cluster without TLS gets a policy in any case, which only keeps other pods off its bus.
  enabled: false
  # Who may reach the port for clients, and the HTTP port, as `from` of a NetworkPolicy. An empty list admits nobody.
  # The defaults admit this namespace only, so add that of Prometheus to `monitoring`.
  clients:
    - podSelector: {}
  monitoring:
    - podSelector: {}

serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
  # A Secret with `username: tessera-metrics` and `password`, for a user that can only read metrics. Without one the chart generates it.
  existingSecret: ''

# A PrometheusRule with the alerts for this release. It needs the ServiceMonitor.
alerts:
  enabled: false
  labels: {}

# A ConfigMap with the dashboard, for Grafana's sidecar. Without other labels it has `grafana_dashboard: '1'`.
dashboard:
  enabled: false
  labels: {}

# A Job with a Role of its own, which checks rollbacks. Under Argo CD it checks every change, and generates the passwords.
preflight:
  enabled: true

# How long a pod that is to stop may wait for others to catch up, and save its data.
terminationGracePeriodSeconds: 3600
clusterDomain: cluster.local
# null for a field leaves it to the platform, as OpenShift needs for the three numbers.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ''
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
