{{- $name := include "kq.name" . -}}
{{- $settings := include "kq.settings" . | fromYaml -}}
{{- range $key, $value := .Values.config }}{{ $_ := set $settings $key $value }}{{ end -}}
{{- include "kq.checkUpgrade" (dict "root" . "settings" $settings) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "kq.labels" . | nindent 4 }}
    kq/chart: {{ .Chart.Name }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # No pod becomes ready before a majority of the controllers runs; at the first start, all of them.
  podManagementPolicy: Parallel
  # Gives a restarted broker time to rejoin the ISR before the next one stops.
  minReadySeconds: 30
  selector:
    matchLabels: {{- include "kq.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "kq.labels" . | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: kq
        {{- if and .Values.metrics.enabled (not .Values.metrics.podMonitor) }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
        {{- end }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        {{- if .Values.affinity }}{{ toYaml .Values.affinity | nindent 8 }}{{ else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "kq.selector" . | nindent 20 }}
        {{- end }}
      securityContext: {{ include "kq.podSecurityContext" . }}
      containers:
        - name: kq
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - sh
            - -ec
            - |
              host=$POD_NAME.{{ include "kq.domain" . }}
              export KAFKA_NODE_ID="${POD_NAME##*-}" KAFKA_PROCESS_ROLES=broker
              export KAFKA_LISTENERS=CLIENT://:9092,INTERNAL://:9094
              export KAFKA_ADVERTISED_LISTENERS="CLIENT://$host:9092,INTERNAL://$host:9094"
              if [ "$KAFKA_NODE_ID" -lt {{ .Values.controllers }} ]; then
                KAFKA_PROCESS_ROLES=broker,controller KAFKA_LISTENERS=$KAFKA_LISTENERS,CONTROLLER://:9093
              fi
              exec kq broker start --from-env
          env:
            - name: KQ_REPLACES
              value: none
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            {{- range $key, $value := $settings }}
            - name: {{ include "kq.variable" $key }}
              {{- /* toJson writes large numbers without an exponent. */}}
              value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
            {{- end }}
            {{- with .Values.scram.secretName }}
            {{- range $prefix := list "INTER_BROKER" "CONTROLLER" }}
            - name: KAFKA_{{ $prefix }}_USER
              value: kq-node
            - name: KAFKA_{{ $prefix }}_PASSWORD_FILE
              value: /etc/kq/scram/node-password
            {{- end }}
            - name: KAFKA_CLIENT_USERS_FILE
              value: /etc/kq/scram/users
            - name: KAFKA_CLIENT_PASSWORDS_FILE
              value: /etc/kq/scram/passwords
            {{- end }}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - { name: client, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: internal, containerPort: 9094 }
            - { name: http, containerPort: 9404 }
          startupProbe: {{- include "kq.probe" (dict "open" .Values.metrics.enabled "path" "/livez") | nindent 12 }}
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe: {{- include "kq.probe" (dict "open" .Values.metrics.enabled "path" "/livez") | nindent 12 }}
            failureThreshold: 6
          readinessProbe: {{- include "kq.probe" (dict "open" .Values.metrics.enabled "path" "/readyz?in-sync") | nindent 12 }}
            periodSeconds: 5
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: cache, mountPath: /cache }
            - { name: tmp, mountPath: /tmp }
            {{- range $kind := list "tls" "scram" }}
            {{- if (get $.Values $kind).secretName }}
            - { name: {{ $kind }}, mountPath: /etc/kq/{{ $kind }}, readOnly: true }
            {{- end }}
            {{- end }}
      volumes:
        - { name: cache, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
        {{- range $kind := list "tls" "scram" }}
        {{- with (get $.Values $kind).secretName }}
        - name: {{ $kind }}
          # Mode 0440.
          secret: { secretName: {{ quote . }}, defaultMode: 288 }
        {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
