{{- if .Values.backup.enabled }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "balsa.name" . }}-backup
  labels: {{- include "balsa.labels" . | nindent 4 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 21600
      template:
        spec:
          {{- include "balsa.pod" . | nindent 10 }}
          serviceAccountName: {{ .Values.backup.serviceAccountName | quote }}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "balsa.container" . | nindent 14 }}
                - { name: HOME, value: /tmp }
                - { name: BALSA_BACKUP_FROM, value: {{ include "balsa.peers" (list . 0) | quote }} }
                - { name: BALSA_BACKUP_TO, value: {{ required "backup.to must name an rclone remote:path" .Values.backup.to | quote }} }
                - { name: BALSA_BACKUP_OPTIONS, value: "{{ if gt (int .Values.groups) 1 }}--all {{ end }}{{ include "balsa.clientTls" . }}" }
                - { name: BALSA_BACKUP_KEEP, value: {{ .Values.backup.keep | quote }} }
              {{- with .Values.backup.existingSecret }}
              envFrom:
                - secretRef: { name: {{ . }} }
              {{- end }}
              args: [balsa-backup]
              resources: {{- .Values.backup.resources | default .Values.resources | toYaml | nindent 16 }}
              volumeMounts: {{- include "balsa.mounts" . | nindent 16 }}
          volumes: {{- include "balsa.volumes" . | nindent 12 }}
{{- end }}
