{{- if (.Values.networkPolicy).enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "kq.name" . }}
  labels: {{- include "kq.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "kq.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "kq.selector" . | nindent 14 }}
    - ports: [{ port: 9092 }{{ if (.Values.rest).enabled }}, { port: 8082 }{{ end }}]
      {{- if not (dig "allowExternal" true .Values.networkPolicy) }}
      from:
        - podSelector:
            matchLabels: { {{ include "kq.name" . }}-client: "true" }
      {{- end }}
    {{- if (.Values.externalAccess).enabled }}
    - ports: [{ port: 9095 }]
    {{- end }}
    {{- if .Values.metrics.enabled }}
    - ports: [{ port: 9404 }]
    {{- end }}
    {{- with .Values.networkPolicy.extraIngress }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
