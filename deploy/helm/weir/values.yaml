image:
  # Required. Build deploy/Dockerfile, and push the image to a registry that the cluster can reach.
  repository: ''
  # Default: the chart's appVersion.
  tag: ''
  pullPolicy: IfNotPresent
  pullSecrets: []

# The cluster.id of all nodes. It is stored in their volumes and cannot be changed. Default: the release name.
clusterId: ''
# The DNS suffix of the Kubernetes cluster.
clusterDomain: cluster.local

# Settings for all nodes, such as `log.level: debug`. A value may refer to the node's id as $(WEIR_NODE_ID).
config: {}

tls:
  # Requires TLS and a client certificate on every connection, except for the probes.
  enabled: false
  # The Secret with ca.pem, and controller-1.pem, controller-2.pem and so on, as written by `weir secure init`.
  controllerSecret: ''
  # The Secret with ca.pem, and broker-1.pem, broker-2.pem and so on.
  brokerSecret: ''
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
  # The time between SIGTERM and SIGKILL.
  shutdownSeconds: 30
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}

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
  # Before a broker stops, it waits up to this long for the cluster to be healthy, so that the broker that was restarted
  # before it is in sync again. It then stops in any case. 0 disables the wait.
  healthWaitSeconds: 300
  shutdownSeconds: 60
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ''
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
