apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "balsa.name" . }}
  labels: {{- include "balsa.labels" . | nindent 4 }}
data:
  {{- /* Here and not among the arguments, so that adding the second group restarts no pod of the first. */}}
  {{- $noSlots := gt (int .Values.groups) 1 | ternary "\nraft.slot-config \"\"\n" "" }}
  balsa.conf: {{ print .Values.config $noSlots | quote }}
{{- if not .Values.auth.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "balsa.name" .)).data | default dict }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "balsa.name" . }}
  labels: {{- include "balsa.labels" . | nindent 4 }}
  # It outlives the release, as the volumes do.
  annotations: { helm.sh/resource-policy: keep }
data:
  {{- range list "password" "cluster-password" }}
  {{ . }}: {{ get $old . | default (randAlphaNum 32 | b64enc) }}
  {{- end }}
{{- end }}
