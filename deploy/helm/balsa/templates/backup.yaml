{{- if .Values.backup.enabled }}
{{- $backup := .Values.backup }}
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "balsa.metadata" (dict "root" . "suffix" "-backup") | nindent 2 }}
spec:
  schedule: {{ $backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 21600
      template:
        {{- include "balsa.jobPod" . | nindent 8 }}
          automountServiceAccountToken: false
          serviceAccountName: {{ $backup.serviceAccountName | default (include "balsa.serviceAccount" .) | quote }}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "balsa.container" . | nindent 14 }}
              env:
                {{- if $backup.user }}
                - name: BALSA_PASSWORD
                  valueFrom:
                    secretKeyRef: { name: {{ required "backup.user needs backup.existingSecret, with the key BALSA_PASSWORD" $backup.existingSecret | quote }}, key: BALSA_PASSWORD }
                {{- else }}
                {{- include "balsa.passwords" (list . (include "balsa.secret" .)) | nindent 16 }}
                {{- end }}
                - { name: HOME, value: /tmp }
                - { name: BALSA_BACKUP_FROM, value: {{ include "balsa.peers" (list . 0) | quote }} }
                - { name: BALSA_BACKUP_TO, value: {{ $backup.to | quote }} }
                - { name: BALSA_BACKUP_OPTIONS, value: "{{ if gt (int .Values.groups) 1 }}--all {{ end }}{{ with $backup.user }}--user {{ . }} {{ end }}{{ include "balsa.clientTls" . }}" }
                - { name: BALSA_BACKUP_KEEP, value: {{ $backup.keep | quote }} }
              {{- with $backup.existingSecret }}
              envFrom:
                - secretRef: { name: {{ . }} }
              {{- end }}
              # The nodes' password works also when the default user is off.
              args: [sh, -c, 'BALSA_PASSWORD=${BALSA_CLUSTER_PASSWORD:-$BALSA_PASSWORD} exec balsa-backup']
              resources: {{ $backup.resources | default .Values.resources | toJson }}
              volumeMounts:
                # The image's own /data would take a backup, and lose it with the pod.
                - { name: tmp, mountPath: /data, readOnly: true }
                {{- include "balsa.mounts" . | nindent 16 }}
                {{- if $backup.existingClaim }}
                - { name: backups, mountPath: /backups }
                {{- end }}
          volumes:
            {{- include "balsa.volumes" . | nindent 12 }}
            {{- with $backup.existingClaim }}
            - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
            {{- end }}
{{- end }}
