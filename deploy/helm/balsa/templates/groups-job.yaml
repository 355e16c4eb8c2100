apiVersion: batch/v1
kind: Job
{{- /* A Job cannot be changed, so each revision has its own. Tools that only render templates know no revision. */}}
{{- $id := list .Chart.Version .Release.Revision (omit .Values "auth") (omit .Values.auth "password" "clusterPassword") | toJson | sha256sum | trunc 8 }}
metadata: {{- include "balsa.metadata" (dict "root" . "suffix" (print "-groups-" $id)) | nindent 2 }}
spec:
  backoffLimit: 10
  template:
    {{- include "balsa.jobPod" . | nindent 4 }}
      automountServiceAccountToken: false
      serviceAccountName: {{ include "balsa.serviceAccount" . | quote }}
      restartPolicy: OnFailure
      containers:
        - name: groups
          {{- include "balsa.container" . | nindent 10 }}
          env:
            {{- include "balsa.passwords" (list . (include "balsa.secret" .)) | nindent 12 }}
            {{- include "balsa.scriptEnv" . | nindent 12 }}
            - { name: GROUP_COUNT, value: {{ quote .Values.groups }} }
            - { name: REPLICAS, value: {{ quote .Values.replicas }} }
            - { name: REVISION, value: {{ quote .Release.Revision }} }
            - { name: CONFIG_COMMAND, value: {{ include "balsa.configCommand" .Values.config | quote }} }
          args: {{- include "balsa.script" (list . "common" "groups") | nindent 12 }}
          resources: {{ include "balsa.jobResources" . }}
          volumeMounts:
            - { name: config, mountPath: /etc/balsa }
            {{- include "balsa.mounts" . | nindent 12 }}
      volumes:
        - { name: config, configMap: { name: {{ include "balsa.name" . }} } }
        {{- include "balsa.volumes" . | nindent 8 }}
