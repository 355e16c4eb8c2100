{{- range $group := until (int .Values.groups) }}
{{- $selector := printf "%s\nbalsa/group: \"%d\"" (include "balsa.selector" $) $group }}
{{- $pod := include "balsa.node" (list $ $group) }}
{{- $suffix := printf "-g%d" $group }}
{{- with $ }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "balsa.metadata" (dict "root" . "suffix" $suffix "annotations" (dict "checksum/pod" (sha256sum $pod))) | nindent 2 }}
spec:
  serviceName: {{ include "balsa.name" . }}-nodes
  replicas: {{ .Values.replicas }}
  # The first pod cannot become ready alone.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template: {{- $pod | nindent 4 }}
  {{- /* The claims of the other groups are deleted by claims-job.yaml. */}}
  {{- if and (eq $group 0) (eq ((.Values.persistentVolumeClaimRetentionPolicy).whenDeleted | toString) "Delete") }}
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }
  {{- end }}
  volumeClaimTemplates:
    - metadata: {{ include "balsa.claimMetadata" .Values.persistence }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with include "balsa.storageClass" . }}
        storageClassName: {{ trimPrefix "-" . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size }} }
{{- if ne (toString (.Values.podDisruptionBudget).enabled) "false" }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "balsa.metadata" (dict "root" . "suffix" $suffix) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $selector | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
