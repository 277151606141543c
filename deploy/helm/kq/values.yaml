# Objects are named RELEASE, or RELEASE-kq in a subchart. nameOverride gives RELEASE-NAME.
nameOverride: ""
fullnameOverride: ""

image:
  # There is no published image: push the result of `scripts/package image` to your registry.
  repository: kq
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of brokers. Remove the last brokers (kq broker remove) before you lower it.
replicas: 3
# How many of the first pods are also controllers. An upgrade cannot change it.
controllers: 3
clusterDomain: cluster.local

# By default, Kubernetes restarts the pods after a change, also while another pod is down. With `type: OnDelete`, you
# delete each pod yourself. To switch an installed release to OnDelete, Helm 4 needs --server-side=false.
updateStrategy: {}
# An extra pause after each pod of a rolling update. Older versions of Kubernetes ignore it.
minReadySeconds: 30
# How long each pod waits before it starts its broker.
startDelaySeconds: 0
# A pod is ready once its replicas are in sync.
readinessProbe:
  periodSeconds: 5
  timeoutSeconds: 5

# Gives each pod its broker.rack. Set one of the two values.
rack:
  # The label of the pod that names its zone, if your Kubernetes copies that label from the machine.
  podLabel: ""
  # The zones of pod 0, pod 1 and so on. This does not decide where a pod runs.
  perPod: []

# Broker settings, by their names in server.properties. They override the chart's own.
config: {}
# More environment variables, in the form of a container's `env`.
env: []

tls:
  # A Secret with tls.crt, tls.key and ca.crt. It turns on TLS for all Kafka listeners.
  secretName: ""
  # Whether clients need a certificate if SCRAM is off: none, requested or required. Nodes always need one then.
  clientAuth: required

scram:
  # A Secret with node-password, users and passwords. It turns on SCRAM-SHA-512 and ACLs.
  secretName: ""
  # Users that may do everything, besides nodeUser.
  superUsers: [admin]
  # The nodes' own user, and the key of its password in the Secret. Never edit that password: switch to a new user.
  nodeUser: kq-node
  nodePasswordKey: node-password

# A listener for clients outside Kubernetes, with the TLS and SCRAM of the other listeners, and a Service for each pod.
externalAccess:
  enabled: false
  # The HOST:PORT at which those clients reach pod 0, pod 1 and so on. PORT becomes the Service's port, or its node port.
  addresses: []
  # Allows this listener without SCRAM or client certificates.
  allowUnauthenticated: false
  service:
    # LoadBalancer, NodePort or ClusterIP.
    type: LoadBalancer
    annotations: {}
    # More annotations for the Service of pod 0, pod 1 and so on.
    loadBalancerAnnotations: []
    loadBalancerClass: ""
    loadBalancerSourceRanges: []
    # Cluster if empty. Local keeps the clients' addresses.
    externalTrafficPolicy: ""

rest:
  # Whether clients may produce and consume over HTTP, on port 8082 of the bootstrap Service, with the TLS and SCRAM of the other listeners.
  enabled: false

networkPolicy:
  # Closes the controller and inter-broker ports to all but the cluster's own pods.
  enabled: false
  # If false, only pods of this namespace with the label NAME-client=true reach the client and REST ports.
  allowExternal: true
  # More rules, in the form of a NetworkPolicy's `ingress`.
  extraIngress: []

serviceAccount:
  create: false
  # If empty: the objects' name with `create`, and otherwise the namespace's default account.
  name: ""
  annotations: {}
# kq does not use the Kubernetes API.
automountServiceAccountToken: false

metrics:
  # Whether other pods may read /metrics, without authentication.
  enabled: false
  # Creates a PodMonitor for the Prometheus Operator. Without it, pods get prometheus.io annotations.
  podMonitor: false
  # Creates a PrometheusRule with kq's alerts. It needs the PodMonitor.
  alerts: false
  # More labels of the PodMonitor and the PrometheusRule, if your Prometheus selects them by label.
  labels: {}
  # Creates a ConfigMap that Grafana's sidecar loads as a dashboard. One is enough for all releases.
  dashboard: false

storage:
  size: 20Gi
  # The cluster's default class if empty.
  className: ""
# In the form of a pod's `volumes`, and of a container's `volumeMounts`.
extraVolumes: []
extraVolumeMounts: []

resources:
  requests:
    cpu: 500m
    memory: 1Gi

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
# On OpenShift, leaves out runAsUser, runAsGroup and fsGroup, so that it assigns its own.
adaptToOpenShift: true

podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# If empty, pods prefer different machines.
affinity: {}
# A constraint without a labelSelector counts the cluster's own pods.
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
terminationGracePeriodSeconds: 120
