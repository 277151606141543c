{{/*
`helm upgrade --reuse-values` takes its defaults from the installed chart. So every value that is newer than
chart 1.0.0 may be missing, and the templates read it as (.Values.a).b, with its default.
*/}}

{{/*
The name of all objects, short enough for the pods' labels and host names. It is that of the release,
except in a subchart, where the parent chart's objects may have that name.
*/}}
{{- define "kq.name" -}}
{{- $name := .Release.Name -}}
{{- if or .Values.nameOverride (contains "/charts/" .Template.BasePath) -}}
{{- $name = printf "%s-%s" .Release.Name (include "kq.app" .) -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name | trunc 50 | trimSuffix "-" -}}
{{- end -}}

{{/* The chart's name is its alias, if a parent chart gives it one. */}}
{{- define "kq.app" -}}
{{- .Values.nameOverride | default .Chart.Name | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{/* The domain of the pods' names. */}}
{{- define "kq.domain" -}}
{{- printf "%s-nodes.%s.svc.%s" (include "kq.name" .) .Release.Namespace .Values.clusterDomain -}}
{{- end -}}

{{- define "kq.selector" -}}
app.kubernetes.io/name: {{ include "kq.app" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "kq.labels" -}}
{{ include "kq.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "kq.protocol" -}}
{{- if .Values.scram.secretName }}SASL_{{ end }}{{ if .Values.tls.secretName }}SSL{{ else }}PLAINTEXT{{ end -}}
{{- end -}}

{{/* The settings that all nodes share, as a YAML map. */}}
{{- define "kq.settings" -}}
{{- $replicas := int .Values.replicas -}}
{{- if gt (int .Values.controllers) $replicas -}}
{{- fail (printf "controllers (%d) must not exceed replicas (%d)" (int .Values.controllers) $replicas) -}}
{{- end -}}
{{- $protocol := include "kq.protocol" . -}}
{{- $voters := list -}}
{{- range until (int .Values.controllers) -}}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" . (include "kq.name" $) . (include "kq.domain" $)) -}}
{{- end -}}
{{- /* Chart 0.1.0 derived the id from the whole name of the release, also where the objects' name is truncated. */ -}}
{{- $identity := include "kq.name" . -}}
{{- if eq $identity (.Release.Name | trunc 50 | trimSuffix "-") }}{{ $identity = .Release.Name }}{{ end -}}
cluster.id: {{ printf "%s/%s" .Release.Namespace $identity | sha256sum | trunc 21 | printf "%sA" | quote }}
controller.quorum.voters: {{ join "," $voters }}
controller.listener.names: CONTROLLER
inter.broker.listener.name: INTERNAL
listener.security.protocol.map: CLIENT:{{ $protocol }},INTERNAL:{{ $protocol }},CONTROLLER:{{ $protocol }}{{ if (.Values.externalAccess).enabled }},EXTERNAL:{{ $protocol }}{{ end }}
log.dirs: /data/kq
default.replication.factor: {{ min 3 $replicas }}
min.insync.replicas: {{ ternary 2 1 (ge $replicas 3) }}
{{- if .Values.metrics.enabled }}
http.listeners: 0.0.0.0:9404
http.metrics.open: true
{{- else }}
http.listeners: 127.0.0.1:9404
{{- end }}
{{- if (.Values.rest).enabled }}
rest.listeners: {{ if .Values.tls.secretName }}https://{{ end }}0.0.0.0:8082
{{- end }}
{{- if .Values.tls.secretName }}
config.providers: dir
config.providers.dir.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
ssl.keystore.type: PEM
ssl.keystore.key: ${dir:/etc/kq/tls:tls.key}
ssl.keystore.certificate.chain: ${dir:/etc/kq/tls:tls.crt}
ssl.truststore.type: PEM
ssl.truststore.location: /etc/kq/tls/ca.crt
{{- if .Values.scram.secretName }}
ssl.client.auth: none
{{- else }}
ssl.client.auth: required
listener.name.client.ssl.client.auth: {{ .Values.tls.clientAuth }}
{{- if (.Values.externalAccess).enabled }}
listener.name.external.ssl.client.auth: {{ empty .Values.externalAccess.allowUnauthenticated | ternary "required" .Values.tls.clientAuth }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.scram.secretName }}
sasl.enabled.mechanisms: SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol: SCRAM-SHA-512
sasl.mechanism.controller.protocol: SCRAM-SHA-512
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users: "User:{{ include "kq.nodeUser" . }}{{ range .Values.scram.superUsers }};User:{{ . }}{{ end }}"
{{- end }}
{{- end -}}

{{/* The kubelet can reach the HTTP port only if it is open to other pods. Without -Y off, BusyBox's wget uses http_proxy, despite no_proxy. */}}
{{- define "kq.livenessProbe" -}}
{{- if .Values.metrics.enabled -}}
httpGet: { path: /livez, port: http }
{{- else -}}
exec: { command: [wget, -Y, "off", -qO-, "http://127.0.0.1:9404/livez"] }
{{- end }}
timeoutSeconds: 5
{{- end -}}

{{/* OpenShift assigns the user and the groups itself, and rejects a pod that names others. */}}
{{- define "kq.podSecurityContext" -}}
{{- $context := .Values.podSecurityContext -}}
{{- if and .Values.adaptToOpenShift (.Capabilities.APIVersions.Has "security.openshift.io/v1") -}}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" -}}
{{- end -}}
{{- toJson $context -}}
{{- end -}}

{{- define "kq.nodeUser" -}}
{{- .Values.scram.nodeUser | default "kq-node" -}}
{{- end -}}

{{/* Empty for the namespace's default account. */}}
{{- define "kq.serviceAccount" -}}
{{- with .Values.serviceAccount -}}
{{- if .name }}{{ .name }}{{ else if .create }}{{ include "kq.name" $ }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* Shell code that sets `variable` to the pod's item of `items`, which come from the value `name`. The schema allows no quotes in them. */}}
{{- define "kq.itemOfPod" -}}
case $KAFKA_NODE_ID in
{{- range $id, $item := .items }}
  {{ $id }}) export {{ $.variable }}={{ squote $item }} ;;
{{- end }}
  *) echo "$POD_NAME has no entry in {{ .name }}: add one with helm upgrade" >&2; exit 2 ;;
esac
{{- end -}}

{{/* The environment variable of a setting. */}}
{{- define "kq.variable" -}}
KAFKA_CFG_{{ . | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}
{{- end -}}
