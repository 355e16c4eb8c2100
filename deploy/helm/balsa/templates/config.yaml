apiVersion: v1
kind: ConfigMap
metadata: {{- include "balsa.metadata" (dict "root" .) | nindent 2 }}
data:
  {{- /* Here and not among the arguments, so that a change of size restarts no pod. */}}
  {{- $noSlots := gt (int .Values.groups) 1 | ternary "\nraft.slot-config \"\"\n" "" }}
  balsa.conf: {{ print .Values.config $noSlots | quote }}
  revision: {{ quote .Release.Revision }}
  groups: {{ quote .Values.groups }}
  replicas: {{ quote .Values.replicas }}
  {{- range until (int .Values.groups) }}
  peers-g{{ . }}: {{ include "balsa.peers" (list $ .) }}
  {{- end }}
  restore: {{ (.Values.restore).backup | default "" | quote }}
  restore-from: {{ (.Values.restore).from | default .Values.backup.to | quote }}
{{- if not .Values.auth.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "balsa.name" .)).data | default dict }}
{{- $data := dict }}
{{- range $key, $given := dict "password" .Values.auth.password "cluster-password" .Values.auth.clusterPassword }}
{{- $_ := set $data $key (coalesce ($given | default "" | b64enc) (get $old $key) (randAlphaNum 32 | b64enc)) }}
{{- end }}
---
apiVersion: v1
kind: Secret
# It outlives the release, as the volumes do.
metadata: {{- include "balsa.metadata" (dict "root" . "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
data: {{ toJson $data }}
---
# For the job that prepares a change: it runs before the Secret above is updated.
apiVersion: v1
kind: Secret
metadata: {{- include "balsa.metadata" (dict "root" . "suffix" "-next" "annotations" (include "balsa.hook" 0 | fromYaml)) | nindent 2 }}
data: {{ toJson $data }}
{{- end }}
