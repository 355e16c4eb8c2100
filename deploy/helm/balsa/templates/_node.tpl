{{/*
The pod template of a group. Takes the root context and the group's number.
A change of it restarts the nodes, so whatever depends on `replicas` or `groups` comes from the ConfigMap.
*/}}
{{- define "balsa.node" -}}
{{- $group := last . }}
{{- with first . }}
{{- $name := include "balsa.name" . }}
{{- $selector := set (include "balsa.selector" . | fromYaml) "balsa/group" (toString $group) }}
{{- $siblings := dict "matchLabels" $selector }}
{{- $sameHost := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $siblings }}
{{- $hosts := dict "requiredDuringSchedulingIgnoredDuringExecution" (list $sameHost) }}
{{- if ne .Values.spread.hosts "required" }}
{{- $hosts = dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $sameHost)) }}
{{- end }}
{{- $zones := dict "topologyKey" "topology.kubernetes.io/zone" "maxSkew" 1 "labelSelector" $siblings "whenUnsatisfiable" (eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway") }}
{{- $restores := (.Values.restore).backup -}}
metadata:
  labels: {{ include "balsa.strings" (list .Values.commonLabels .Values.podLabels $selector) }}
  annotations: {{ include "balsa.strings" (list .Values.podAnnotations (dict "checksum/config" (sha256sum .Values.config) "balsa/tls-mode" (include "balsa.tlsMode" .) "kubectl.kubernetes.io/default-container" "balsa")) }}
spec:
  {{- include "balsa.pod" . | nindent 2 }}
  automountServiceAccountToken: false
  serviceAccountName: {{ include "balsa.serviceAccount" . | default "default" | quote }}
  priorityClassName: {{ .Values.priorityClassName | quote }}
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 30 }}
  affinity: {{ include "balsa.override" (list (dict "podAntiAffinity" $hosts) .Values.affinity) }}
  topologySpreadConstraints: {{ .Values.topologySpreadConstraints | default (list $zones) | toJson }}
  {{- if or .Values.initContainers $restores }}
  initContainers:
    {{- include "balsa.items" .Values.initContainers | nindent 4 }}
    {{- if $restores }}
    {{- include "balsa.restore" $ | nindent 4 }}
    {{- end }}
  {{- end }}
  containers:
    - name: balsa
      {{- include "balsa.container" . | nindent 6 }}
      env:
        {{- include "balsa.nodeEnv" . | nindent 8 }}
        - name: REDISCLI_AUTH
          value: $(BALSA_PASSWORD)
        - name: ZONE
          valueFrom:
            fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
        - name: PEERS
          valueFrom:
            configMapKeyRef: { name: {{ $name }}, key: peers-g{{ $group }} }
        {{- include "balsa.items" .Values.extraEnv | nindent 8 }}
      envFrom: {{ .Values.extraEnvFrom | default list | toJson }}
      args:
        {{- include "balsa.script" (list . "start") | nindent 8 }}
        - --include
        - /etc/balsa/balsa.conf
        - --raft.addr
        - $(POD_NAME).{{ include "balsa.domain" . }}:6379
        - --raft.peers
        - $(PEERS)
        {{- if gt $group 0 }}
        {{- /* No group takes slots by itself. A new pod may still see the ConfigMap of one group. */}}
        - --raft.slot-config
        - ""
        {{- end }}
        {{- with .Values.leaderZones }}
        - --raft.leader-zone
        - {{ index . (mod $group (len .)) | quote }}
        {{- end }}
        {{- include "balsa.options" . | nindent 8 }}
      ports:
        - { name: redis, containerPort: 6379 }
        {{- if (include "balsa.standalone" . | fromJson).enabled }}
        - { name: standalone, containerPort: 7379 }
        {{- end }}
        - { name: http, containerPort: 8001 }
      {{- /* The Service sends new connections for a moment after the pod is told to stop. */}}
      lifecycle:
        preStop:
          exec: { command: [sleep, "5"] }
      livenessProbe: {{ include "balsa.override" (list (dict "httpGet" (dict "path" "/livez" "port" "http") "timeoutSeconds" 5 "failureThreshold" 6) .Values.livenessProbe) }}
      {{- /* An election does not take a node out of the Service: its clients only wait. */}}
      readinessProbe: {{ include "balsa.override" (list (dict "httpGet" (dict "path" "/readyz" "port" "http") "periodSeconds" 3 "timeoutSeconds" 2 "failureThreshold" 3) .Values.readinessProbe) }}
      resources: {{ toJson .Values.resources }}
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: config, mountPath: /etc/balsa, readOnly: true }
        {{- include "balsa.mounts" . | nindent 8 }}
        {{- include "balsa.items" .Values.extraVolumeMounts | nindent 8 }}
    {{- include "balsa.items" .Values.sidecars | nindent 4 }}
  volumes:
    - { name: config, configMap: { name: {{ $name }} } }
    {{- include "balsa.volumes" . | nindent 4 }}
    {{- if and $restores .Values.backup.existingClaim }}
    - { name: backups, persistentVolumeClaim: { claimName: {{ quote .Values.backup.existingClaim }} } }
    {{- end }}
    {{- include "balsa.items" .Values.extraVolumes | nindent 4 }}
{{- end }}
{{- end }}

{{- define "balsa.nodeEnv" -}}
{{ include "balsa.passwords" (list . (include "balsa.secret" .)) }}
- { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: LOG, value: {{ include "balsa.logPath" .Values.config | quote }} }
{{- end }}

{{- define "balsa.restore" -}}
{{- $group := last . }}
{{- with first . -}}
- name: restore
  {{- include "balsa.container" . | nindent 2 }}
  env:
    {{- include "balsa.nodeEnv" . | nindent 4 }}
    {{- include "balsa.scriptEnv" . | nindent 4 }}
    {{- /* A StatefulSet does not replace a first pod whose restore fails, but each retry reads these anew. */}}
    {{- $name := include "balsa.name" . }}
    {{- range $variable, $key := dict "GROUP_COUNT" "groups" "REPLICAS" "replicas" "BACKUP" "restore" "BALSA_BACKUP_TO" "restore-from" }}
    - { name: {{ $variable }}, valueFrom: { configMapKeyRef: { name: {{ $name }}, key: {{ $key }} } } }
    {{- end }}
    - { name: GROUP, value: {{ quote $group }} }
    - { name: HOME, value: /tmp }
  {{- with .Values.restore.existingSecret | default .Values.backup.existingSecret }}
  {{- /* Optional, so that the nodes still start when it is deleted after the restore. */}}
  envFrom:
    - secretRef: { name: {{ quote . }}, optional: true }
  {{- end }}
  args: {{- include "balsa.script" (list . "common" "restore") | nindent 4 }}
  resources: {{ toJson .Values.resources }}
  volumeMounts:
    - { name: data, mountPath: /data }
    {{- include "balsa.mounts" . | nindent 4 }}
    {{- if .Values.backup.existingClaim }}
    - { name: backups, mountPath: /backups, readOnly: true }
    {{- end }}
{{- end }}
{{- end }}
