# For a parent chart that lists this one with `condition: weir.enabled`.
enabled: true

image:
  # Required. Build deploy/Dockerfile, and push the image to a registry that the cluster can reach.
  repository: ''
  # Default: the chart's appVersion, with _ in place of a +.
  tag: ''
  pullPolicy: IfNotPresent
  pullSecrets: []

# The cluster.id of all nodes. It is stored in their volumes and cannot be changed. Default: the release name.
clusterId: ''
# The DNS suffix of the Kubernetes cluster.
clusterDomain: cluster.local
# Listens on IPv6 as well as IPv4. Required if the first address of a pod is an IPv6 address.
ipv6: false

# Settings for all nodes, such as `log.level: debug`. A value may refer to the node's id as $(WEIR_NODE_ID).
# Each role receives the settings that it has, and unknown ones are rejected.
config: {}

tls:
  # Requires TLS and a client certificate on every connection, except for the probes.
  enabled: false
  # The Secret with ca.pem, and controller-1.pem, controller-2.pem and so on, as written by `weir secure init`.
  controllerSecret: ''
  # The Secret with ca.pem, and broker-1.pem, broker-2.pem and so on.
  brokerSecret: ''
  # In place of those two, reads a Secret for each pod, named POD-tls, with ca.crt, tls.crt and tls.key.
  nodeSecrets: false
  # Has cert-manager issue the Secret of each pod, for example from { name: weir-ca, kind: Issuer }.
  issuerRef: {}
  # An existing ConfigMap with the CAs that all pods trust, in place of the CA in their Secrets. It must have both the
  # old and the new CA while certificates are renewed from a new one.
  caBundle:
    configMap: ''
    key: ca.crt
  # The users who need no ACLs. An empty value disables authorization.
  superUsers: User:admin

controller:
  # 1, 3 or 5. It cannot be changed after the installation.
  replicas: 3
  # Settings for the controllers only.
  config: {}
  storage:
    size: 2Gi
    # Default: the cluster's default storage class.
    className: ''
  # There is no CPU limit, because a throttled node misses heartbeats.
  resources:
    requests: { cpu: 250m, memory: 256Mi }
  # `required` never puts two controllers on one Kubernetes node. `preferred` does so if there is no other node.
  antiAffinity: required
  # Before a controller stops, it keeps running for this long, so that the others can reconnect to the controller that
  # was restarted before it. It should cover the time for which the cluster's DNS caches an address.
  stopDelaySeconds: 30
  # It then waits up to this long until it is safe to stop, and stops in any case. 0 disables the wait.
  healthWaitSeconds: 60
  # The time between SIGTERM and SIGKILL.
  shutdownSeconds: 30
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}
  # Further variables, volumes and mounts, as in a pod. A setting in `config` may refer to a variable as $(NAME).
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # New pods mount their volumes but run no node, so that you can restore a backup. Pauses rollouts and backups.
  maintenance: false

broker:
  # Decommission the brokers with the highest ids before you lower this number.
  replicas: 3
  # Settings for the brokers only. The chart sets min.insync.replicas to 2, unless it is set here or in `config`.
  config: {}
  storage:
    size: 100Gi
    className: ''
  resources:
    requests: { cpu: '1', memory: 1Gi }
  antiAffinity: required
  # The label of the Kubernetes node that becomes the broker's rack, such as topology.kubernetes.io/zone.
  rackLabel: ''
  # An evicted or deleted broker waits up to this long until it is safe to stop, and then stops in any case.
  healthWaitSeconds: 300
  shutdownSeconds: 60
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  maintenance: false

# Access for Kafka clients outside Kubernetes, through a Service for each broker and the listener EXTERNAL.
# $(WEIR_NODE_ID) is replaced in the host, the port and the annotations.
external:
  # The advertised host, such as broker-$(WEIR_NODE_ID).example.com. An empty value disables external access.
  host: ''
  # With NodePort, this is the node port, such as 3009$(WEIR_NODE_ID).
  port: 9094
  # LoadBalancer, NodePort, or ClusterIP behind your own gateway.
  type: LoadBalancer
  annotations: {}
  # The CIDR ranges that a load balancer accepts.
  sourceRanges: []
  # Allows external access without tls.enabled.
  allowPlaintext: false

# Access for generated gRPC clients outside Kubernetes, through one Service for all brokers.
externalGrpc:
  # The name or IP address that clients connect to, for the brokers' certificates. An empty value disables the Service.
  host: ''
  # 0 selects 7201. With NodePort, this is the node port, and must be set.
  port: 0
  # These are the same as in `external`.
  type: LoadBalancer
  annotations: {}
  sourceRanges: []
  allowPlaintext: false

# The bucket for continuous backups and tiered storage. Only the brokers access it.
bucket:
  # s3://BUCKET/PREFIX. An empty value disables both.
  url: ''
  # The address of an S3-compatible server. Default: AWS.
  endpoint: ''
  region: ''
  # An existing Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  credentialsSecret: ''
  # An existing ServiceAccount for the brokers, whose IAM role replaces the Secret.
  serviceAccountName: ''

schemaRegistry:
  # Serves the schema registry's REST API on port 8081 of the bootstrap Service.
  enabled: false

# Scheduled backups of the metadata.
backup:
  # An existing PersistentVolumeClaim for the files. An empty value disables backups.
  claimName: ''
  schedule: 0 * * * *
  # The number of files to keep.
  keep: 48

# Accepts downtime that waiting cannot avoid: restarting a broker whose partitions have no replica to spare, and turning
# TLS or external access on or off.
allowDowntime: false

preflight:
  # Omits the hook that rejects unsafe changes.
  skip: false

rollout:
  # Leaves updates to Kubernetes, which may stop a node while another one is down.
  unguarded: false

# The preflight, rollout and backup pods. They use the controllers' nodeSelector and tolerations.
tools:
  resources:
    requests: { cpu: 10m, memory: 128Mi }
  podAnnotations: {}
  podLabels: {}

# Set the three ids to null on a platform that assigns them, such as OpenShift.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# A PodMonitor for the Prometheus Operator, which scrapes all nodes as one job.
podMonitor:
  enabled: false
  labels: {}
  # Further fields of the endpoint. With TLS, it needs a tlsConfig with the CA and the certificate of a client that may
  # describe the cluster.
  endpoint: {}
