{{- if (.Values.externalAccess).enabled -}}
{{- $service := .Values.externalAccess.service | default dict -}}
{{- $type := $service.type | default "LoadBalancer" -}}
{{- range $id, $address := .Values.externalAccess.addresses -}}
{{- if lt $id (int $.Values.replicas) -}}
{{- $pod := printf "%s-%d" (include "kq.name" $) $id -}}
{{- $port := regexFind "[0-9]+$" $address -}}
{{- $annotations := $service.annotations | default dict | deepCopy -}}
{{- if lt $id ($service.loadBalancerAnnotations | default list | len) -}}
{{- $annotations = mergeOverwrite $annotations (index $service.loadBalancerAnnotations $id) -}}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-external
  labels: {{- include "kq.labels" $ | nindent 4 }}
  annotations: {{ toJson $annotations }}
spec:
  type: {{ $type }}
  # A broker can lead partitions while its other replicas still catch up.
  publishNotReadyAddresses: true
  {{- range $key := list "loadBalancerClass" "loadBalancerSourceRanges" "externalTrafficPolicy" }}
  {{- with get $service $key }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector: {{- include "kq.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - name: external
      port: {{ $port }}
      targetPort: external
      {{- if eq $type "NodePort" }}
      nodePort: {{ $port }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
