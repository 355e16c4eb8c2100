{{- $name := include "balsa.name" . }}
{{- $standalone := include "balsa.standalone" . | fromJson }}
{{- range $group := until (int .Values.groups) }}
{{- $selector := printf "%s\nbalsa/group: \"%d\"" (include "balsa.selector" $) $group }}
{{- with $ }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-g{{ $group }}
  labels: {{- include "balsa.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # The first pod cannot become ready alone.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- $selector | nindent 8 }}
      annotations: {{- merge (dict "checksum/config" (sha256sum .Values.config)) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- include "balsa.pod" . | nindent 6 }}
      priorityClassName: {{ .Values.priorityClassName | quote }}
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread.hosts "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- $selector | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $selector | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{- $selector | nindent 14 }}
      containers:
        - name: balsa
          {{- include "balsa.container" . | nindent 10 }}
            - name: REDISCLI_AUTH
              value: $(BALSA_PASSWORD)
            - name: BALSA_CLUSTER_PASSWORD
              valueFrom:
                secretKeyRef: { name: {{ include "balsa.secret" . }}, key: cluster-password }
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          args:
            - --include
            - /etc/balsa/balsa.conf
            - --raft.addr
            - $(POD_NAME).{{ include "balsa.domain" . }}:6379
            - --raft.peers
            - {{ include "balsa.peers" (list . $group) }}
            {{- if $standalone.enabled }}
            - --raft.standalone-port
            - "7379"
            {{- end }}
            {{- if gt $group 0 }}
            # No group takes slots by itself. A new pod may still see the ConfigMap of one group.
            - --raft.slot-config
            - ""
            {{- end }}
            {{- if .Values.tls.existingSecret }}
            {{- list "--port" "0" "--tls-port" "6379" "--tls-auth-clients" .Values.tls.authClients "--tls-ca-cert-file" "/tls/ca.crt" "--tls-cert-file" "/tls/tls.crt" "--tls-key-file" "/tls/tls.key" | toYaml | nindent 12 }}
            {{- end }}
          ports:
            - { name: redis, containerPort: 6379 }
            {{- if $standalone.enabled }}
            - { name: standalone, containerPort: 7379 }
            {{- end }}
            - { name: http, containerPort: 8001 }
          # The Service sends new connections for a moment after the pod is told to stop.
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          # An election does not take a node out of the Service: its clients only wait.
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 3
            timeoutSeconds: 2
            failureThreshold: 3
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/balsa, readOnly: true }
            {{- include "balsa.mounts" . | nindent 12 }}
      volumes:
        - { name: config, configMap: { name: {{ $name }} } }
        {{- include "balsa.volumes" . | nindent 8 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size }} }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-g{{ $group }}
  labels: {{- include "balsa.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $selector | nindent 6 }}
{{- end }}
{{- end }}
