{{- $name := include "kq.name" . -}}
{{- $settings := include "kq.settings" . | fromYaml -}}
{{- range $key, $value := .Values.config }}{{ $_ := set $settings $key $value }}{{ end -}}
{{- include "kq.checkValues" (dict "root" . "settings" $settings) -}}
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
  minReadySeconds: {{ hasKey .Values "minReadySeconds" | ternary .Values.minReadySeconds 30 }}
  {{- with .Values.updateStrategy }}
  updateStrategy:
    {{- if eq (.type | default "") "OnDelete" }}
    type: OnDelete
    # Removes the field that Kubernetes has added by default, and rejects beside OnDelete.
    rollingUpdate: null
    {{- else }}
    type: RollingUpdate
    rollingUpdate: { partition: {{ (.rollingUpdate).partition | default 0 }} }
    {{- end }}
  {{- end }}
  selector:
    matchLabels: {{- include "kq.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "kq.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        kubectl.kubernetes.io/default-container: kq
        {{- if and .Values.metrics.enabled (not .Values.metrics.podMonitor) }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
        {{- end }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- with include "kq.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      # Kubernetes would fill in this older field itself, and keep the account through it after its removal.
      serviceAccount: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: {{ .Values.automountServiceAccountToken | default false }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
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
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        {{- $selector := .labelSelector | default (dict "matchLabels" (include "kq.selector" $ | fromYaml)) }}
        - {{ set (deepCopy .) "labelSelector" $selector | toJson }}
        {{- end }}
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
              {{- if (.Values.externalAccess).enabled }}
              {{- include "kq.itemOfPod" (dict "variable" "POD_ADDRESS" "name" "externalAccess.addresses" "items" .Values.externalAccess.addresses) | nindent 14 }}
              KAFKA_LISTENERS=$KAFKA_LISTENERS,EXTERNAL://:9095
              KAFKA_ADVERTISED_LISTENERS=$KAFKA_ADVERTISED_LISTENERS,EXTERNAL://$POD_ADDRESS
              {{- end }}
              {{- with (.Values.rack).perPod }}
              {{- include "kq.itemOfPod" (dict "variable" "KAFKA_CFG_BROKER_RACK" "name" "rack.perPod" "items" .) | nindent 14 }}
              {{- end }}
              {{- with (.Values.rack).podLabel }}
              if [ -z "$KAFKA_CFG_BROKER_RACK" ]; then
                echo "$POD_NAME has no label {{ . }}: correct rack.podLabel, or use rack.perPod" >&2; exit 2
              fi
              {{- end }}
              {{- with .Values.startDelaySeconds }}
              echo "Waiting {{ . }} s before the broker starts (startDelaySeconds)"
              trap 'exit 0' TERM
              sleep {{ . }} & wait
              {{- end }}
              exec kq broker start --from-env
          env:
            - name: KQ_REPLACES
              value: none
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            {{- if not (hasKey $settings "broker.machine") }}
            - name: KAFKA_CFG_BROKER_MACHINE
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
            {{- end }}
            {{- with (.Values.rack).podLabel }}
            - name: KAFKA_CFG_BROKER_RACK
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['{{ . }}']" }
            {{- end }}
            {{- range $key, $value := $settings }}
            - name: {{ include "kq.variable" $key }}
              {{- /* toJson writes large numbers without an exponent. */}}
              value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
            {{- end }}
            {{- with .Values.scram.secretName }}
            {{- range $prefix := list "INTER_BROKER" "CONTROLLER" }}
            - name: KAFKA_{{ $prefix }}_USER
              value: {{ include "kq.nodeUser" $ | quote }}
            - name: KAFKA_{{ $prefix }}_PASSWORD_FILE
              value: /etc/kq/scram/{{ $.Values.scram.nodePasswordKey | default "node-password" }}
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
            {{- if (.Values.externalAccess).enabled }}
            - { name: external, containerPort: 9095 }
            {{- end }}
            - { name: http, containerPort: 9404 }
            {{- if (.Values.rest).enabled }}
            - { name: rest, containerPort: 8082 }
            {{- end }}
          startupProbe: {{- include "kq.livenessProbe" . | nindent 12 }}
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe: {{- include "kq.livenessProbe" . | nindent 12 }}
            failureThreshold: 6
          readinessProbe:
            # The second request puts the reason into the pod's events: httpGet and wget drop the body of a 503.
            # bash is for custom images without wget.
            exec:
              command:
                - sh
                - -c
                - |
                  request='GET /readyz?in-sync HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n'
                  command -v wget >/dev/null ||
                    exec bash -c 'exec <>/dev/tcp/127.0.0.1/9404 && printf "$0" >&0 && read -r _ status _ && [ "$status" = 200 ]' "$request"
                  wget -Y off -qO- 'http://127.0.0.1:9404/readyz?in-sync' 2>/dev/null && exit
                  printf "$request" | nc 127.0.0.1 9404 | tail -n 1 | sed 's/^ready$/The broker has just become ready./'
                  exit 1
            periodSeconds: {{ (.Values.readinessProbe).periodSeconds | default 5 }}
            timeoutSeconds: {{ (.Values.readinessProbe).timeoutSeconds | default 5 }}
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
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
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
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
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
