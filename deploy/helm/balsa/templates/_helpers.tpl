{{/* Short enough for the suffixes of StatefulSets and CronJobs. */}}
{{- define "balsa.name" -}}
{{- contains "balsa" .Release.Name | ternary .Release.Name (printf "%s-balsa" .Release.Name) | trunc 44 | trimSuffix "-" -}}
{{- end }}

{{/* The values of standaloneService, as JSON. An upgrade with --reuse-values may lack them. */}}
{{- define "balsa.standalone" -}}
{{- $defaults := dict "enabled" true "type" "ClusterIP" "port" 6379 "annotations" dict -}}
{{- mergeOverwrite $defaults (.Values.standaloneService | default dict) | toJson -}}
{{- end }}

{{- define "balsa.selector" -}}
app.kubernetes.io/name: balsa
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: node
{{- end }}

{{- define "balsa.labels" -}}
app.kubernetes.io/name: balsa
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "balsa.secret" -}}
{{- .Values.auth.existingSecret | default (include "balsa.name" .) -}}
{{- end }}

{{/* What follows a pod's name in its address. */}}
{{- define "balsa.domain" -}}
{{ include "balsa.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The addresses of a group's nodes. Takes the root context and the group's number. */}}
{{- define "balsa.peers" -}}
{{- $root := first . }}
{{- $addresses := list }}
{{- range until (int $root.Values.replicas) }}
{{- $addresses = append $addresses (printf "%s-g%d-%d.%s:6379" (include "balsa.name" $root) (last $) . (include "balsa.domain" $root)) }}
{{- end }}
{{- join "," $addresses }}
{{- end }}

{{/* The part of a pod's spec that nodes and jobs share. */}}
{{- define "balsa.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{/* The same of a container. It ends inside `env`. */}}
{{- define "balsa.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
env:
  - name: BALSA_PASSWORD
    valueFrom:
      secretKeyRef: { name: {{ include "balsa.secret" . }}, key: password }
{{- end }}

{{/* Mounts and volumes for scratch files and certificates. */}}
{{- define "balsa.mounts" -}}
- { name: tmp, mountPath: /tmp }
{{- if .Values.tls.existingSecret }}
- { name: tls, mountPath: /tls, readOnly: true }
{{- end }}
{{- end }}

{{- define "balsa.volumes" -}}
- { name: tmp, emptyDir: {} }
{{- with .Values.tls.existingSecret }}
- { name: tls, secret: { secretName: {{ . }} } }
{{- end }}
{{- end }}

{{/* Options of balsa-admin and redis-cli. */}}
{{- define "balsa.clientTls" -}}
{{- if .Values.tls.existingSecret }}--tls --cacert /tls/ca.crt --cert /tls/tls.crt --key /tls/tls.key{{ end }}
{{- end }}
