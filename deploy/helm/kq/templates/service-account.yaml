{{- if (.Values.serviceAccount).create -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "kq.serviceAccount" . | quote }}
  labels: {{- include "kq.labels" . | nindent 4 }}
  annotations: {{ .Values.serviceAccount.annotations | default dict | toJson }}
{{- end }}
