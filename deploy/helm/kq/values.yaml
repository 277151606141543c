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
  # Users that may do everything, besides the nodes' own user kq-node.
  superUsers: [admin]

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
nodeSelector: {}
tolerations: []
# If empty, pods prefer different machines.
affinity: {}
terminationGracePeriodSeconds: 120
