{{- if (.Values.serviceAccount).create }}
{{- $metadata := include "balsa.metadata" (dict "root" . "annotations" .Values.serviceAccount.annotations) | fromYaml }}
apiVersion: v1
kind: ServiceAccount
metadata: {{ set $metadata "name" (include "balsa.serviceAccount" .) | toJson }}
{{- end }}
