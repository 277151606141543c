# The bootstrap address for clients.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kq.name" . }}
  labels: {{- include "kq.labels" . | nindent 4 }}
spec:
  selector: {{- include "kq.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 9092, targetPort: client }
    {{- if (.Values.rest).enabled }}
    - { name: rest, port: 8082, targetPort: rest }
    {{- end }}
---
# Gives each pod its DNS name, also before it is ready: the controllers must find each other first.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kq.name" . }}-nodes
  labels: {{- include "kq.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "kq.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 9092, targetPort: client }
    - { name: controller, port: 9093, targetPort: controller }
    - { name: internal, port: 9094, targetPort: internal }
