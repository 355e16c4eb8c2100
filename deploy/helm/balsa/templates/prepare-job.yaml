{{- $name := include "balsa.name" . }}
{{- $secret := include "balsa.secret" . }}
{{- /* What the nodes run with now. Without access to the cluster, that is taken to be the same as the new. */}}
{{- $running := (((lookup "apps/v1" "StatefulSet" .Release.Namespace (print $name "-g0")).spec).template).spec | default dict }}
{{- $runningConfig := dig "data" "balsa.conf" .Values.config (lookup "v1" "ConfigMap" .Release.Namespace $name) }}
{{- $runningPassword := dict "name" $secret "key" "password" }}
{{- range $running.containers }}{{ if eq .name "balsa" }}{{ range .env }}
{{- if eq .name "BALSA_PASSWORD" }}{{ $runningPassword = .valueFrom.secretKeyRef }}{{ end }}
{{- end }}{{ end }}{{ end }}
{{- $runningTls := "" }}
{{- range $running.volumes }}{{ if eq .name "tls" }}{{ $runningTls = .secret.secretName }}{{ end }}{{ end }}
{{- $configCommand := include "balsa.configCommand" $runningConfig }}
{{- $managed := list }}
{{- range list "raft.cluster-password" "requirepass" }}
{{- if and $configCommand (not (include "balsa.directive" (list $.Values.config (print . "(-file)?")))) }}
{{- $managed = append $managed . }}
{{- end }}
{{- end -}}
apiVersion: batch/v1
kind: Job
metadata: {{- include "balsa.metadata" (dict "root" . "suffix" "-prepare" "annotations" (include "balsa.hook" 1 | fromYaml)) | nindent 2 }}
spec:
  backoffLimit: 0
  template:
    {{- include "balsa.jobPod" . | nindent 4 }}
      automountServiceAccountToken: false
      {{- /* An account that this change creates does not exist yet. */}}
      serviceAccountName: {{ empty (.Values.serviceAccount).create | ternary (include "balsa.serviceAccount" .) ($running.serviceAccountName | default "") | quote }}
      restartPolicy: Never
      {{- with .Values.initContainers }}
      initContainers: {{ toJson . }}
      {{- end }}
      containers:
        - name: prepare
          {{- include "balsa.container" . | nindent 10 }}
          env:
            {{- include "balsa.passwords" (list . (.Values.auth.existingSecret | default (print $name "-next"))) | nindent 12 }}
            - name: RUNNING_PASSWORD
              valueFrom:
                secretKeyRef: { name: {{ quote $runningPassword.name }}, key: {{ quote $runningPassword.key }}, optional: true }
            - name: RUNNING_CLUSTER_PASSWORD
              valueFrom:
                secretKeyRef: { name: {{ quote $runningPassword.name }}, key: cluster-password, optional: true }
            - name: PREVIOUS_CLUSTER_PASSWORD
              valueFrom:
                secretKeyRef: { name: {{ quote $secret }}, key: previous-cluster-password, optional: true }
            {{- include "balsa.scriptEnv" . | nindent 12 }}
            - { name: GROUP_COUNT, value: {{ quote .Values.groups }} }
            - { name: REPLICAS, value: {{ quote .Values.replicas }} }
            - name: RUNNING_REPLICAS
              valueFrom:
                configMapKeyRef: { name: {{ $name }}, key: replicas, optional: true }
            - { name: TLS_MODE, value: {{ include "balsa.tlsMode" . | quote }} }
            - { name: IS_RESTORING, value: {{ include "balsa.isRestoring" . | quote }} }
            - { name: ALLOW_DOWNTIME, value: {{ .Values.allowDowntime | default false | quote }} }
            - { name: MEMORY_LIMIT, value: {{ include "balsa.bytes" (((.Values.resources).limits).memory | default 0) | quote }} }
            - { name: MANAGED_PASSWORDS, value: {{ join " " $managed | quote }} }
            - { name: CONFIG_COMMAND, value: {{ quote $configCommand }} }
            - { name: CONFIG, value: {{ .Values.config | replace "$" "$$" | quote }} }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            {{- include "balsa.items" .Values.extraEnv | nindent 12 }}
          envFrom: {{ .Values.extraEnvFrom | default list | toJson }}
          args:
            {{- include "balsa.script" (list . "common" "prepare") | nindent 12 }}
            {{- include "balsa.options" . | nindent 12 }}
            {{- with include "balsa.directive" (list .Values.config "aclfile") | trimAll "\"'" }}
            {{- if or (hasPrefix "/data/" .) (not (isAbs .)) }}
            {{- /* The trial node has none of the nodes' volumes. */}}
            - --aclfile
            - ""
            {{- end }}
            {{- end }}
          resources: {{ include "balsa.jobResources" . }}
          volumeMounts:
            - { name: data, mountPath: /data }
            {{- if $runningTls }}
            - { name: running-tls, mountPath: /running-tls, readOnly: true }
            {{- end }}
            {{- include "balsa.mounts" . | nindent 12 }}
            {{- include "balsa.items" .Values.extraVolumeMounts | nindent 12 }}
      volumes:
        - { name: data, emptyDir: {} }
        {{- with $runningTls }}
        - { name: running-tls, secret: { secretName: {{ quote . }}, optional: true } }
        {{- end }}
        {{- include "balsa.volumes" . | nindent 8 }}
        {{- include "balsa.items" .Values.extraVolumes | nindent 8 }}
