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
listener.security.protocol.map: CLIENT:{{ $protocol }},INTERNAL:{{ $protocol }},CONTROLLER:{{ $protocol }}
log.dirs: /data/kq
default.replication.factor: {{ min 3 $replicas }}
min.insync.replicas: {{ ternary 2 1 (ge $replicas 3) }}
{{- if .Values.metrics.enabled }}
http.listeners: 0.0.0.0:9404
http.metrics.open: true
{{- else }}
http.listeners: 127.0.0.1:9404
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
{{- end }}
{{- end }}
{{- if .Values.scram.secretName }}
sasl.enabled.mechanisms: SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol: SCRAM-SHA-512
sasl.mechanism.controller.protocol: SCRAM-SHA-512
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users: "User:kq-node{{ range .Values.scram.superUsers }};User:{{ . }}{{ end }}"
{{- end }}
{{- end -}}

{{/* The kubelet can reach the HTTP port only if it is open to other pods. */}}
{{- define "kq.probe" -}}
{{- if .open -}}
httpGet: { path: {{ quote .path }}, port: http }
{{- else -}}
exec: { command: [wget, -qO-, "http://127.0.0.1:9404{{ .path }}"] }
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

{{/* Fails if an upgrade changes what a running cluster cannot change. Takes the chart's context as `root`, and `settings`. */}}
{{- define "kq.checkUpgrade" -}}
{{- $root := .root -}}
{{- $name := include "kq.name" $root -}}
{{- $fixed := dict
  "controller.quorum.voters" "controllers and clusterDomain"
  "listener.security.protocol.map" "tls.secretName and scram.secretName" -}}
{{- if $root.Release.IsUpgrade -}}
{{- range $set := (lookup "apps/v1" "StatefulSet" $root.Release.Namespace "").items -}}
{{- $labels := $set.metadata.labels | default dict -}}
{{- $app := get $labels "app.kubernetes.io/name" -}}
{{- /* Chart 0.1.0 has no kq/chart label, and its name label is kq under any alias. */ -}}
{{- $isOwn := hasKey $labels "kq/chart" | ternary (eq (get $labels "kq/chart") $root.Chart.Name) (eq $app "kq") -}}
{{- if and (eq (get $labels "app.kubernetes.io/instance") $root.Release.Name) $isOwn -}}
{{- if ne $set.metadata.name $name -}}
{{- fail (printf "The upgrade would rename the StatefulSet %s to %s, which starts an empty cluster. Set fullnameOverride=%s and nameOverride=%s" $set.metadata.name $name $set.metadata.name $app) -}}
{{- end -}}
{{- range $variable := (first $set.spec.template.spec.containers).env -}}
{{- range $key, $values := $fixed -}}
{{- $new := get $.settings $key -}}
{{- if and (eq $variable.name (include "kq.variable" $key)) (ne $variable.value $new) -}}
{{- fail (printf "The upgrade would change %s from %s to %s, which a running cluster cannot do. Keep %s as they were installed (see helm get values)" $key $variable.value $new $values) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The environment variable of a setting. */}}
{{- define "kq.variable" -}}
KAFKA_CFG_{{ . | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}
{{- end -}}
