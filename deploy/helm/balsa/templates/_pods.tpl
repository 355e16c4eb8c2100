{{/* The part of a pod's spec that nodes and jobs share. */}}
{{- define "balsa.pod" -}}
{{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- /* OpenShift assigns the ids, and refuses others. */}}
{{- if not (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- $security = merge $security (dict "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000) }}
{{- end -}}
enableServiceLinks: false
securityContext: {{ include "balsa.override" (list $security .Values.podSecurityContext) }}
imagePullSecrets: [{{ range concat (.Values.image.pullSecrets | default list) ((.Values.global).imagePullSecrets | default list) | uniq }}{{ kindIs "string" . | ternary (dict "name" .) . | toJson }},{{ end }}]
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{/* The same of a container. */}}
{{- define "balsa.container" -}}
{{- $security := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- /* A repository that names its registry keeps it. */}}
{{- $shared := regexMatch "^([^/]*[.:][^/]*|localhost)/" .Values.image.repository | ternary "" (.Values.global).imageRegistry -}}
image: "{{ with .Values.image.registry | default $shared }}{{ . }}/{{ end }}{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion | toJson | trimAll "\"" }}{{ with .Values.image.digest }}@{{ . }}{{ end }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{ include "balsa.override" (list $security .Values.containerSecurityContext) }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/* A job's pod template, up to its own keys of `spec`. */}}
{{- define "balsa.jobPod" -}}
{{- $own := set (include "balsa.release" . | fromYaml) "app.kubernetes.io/component" "job" -}}
metadata:
  labels: {{ include "balsa.strings" (list .Values.commonLabels (.Values.jobs).podLabels $own) }}
  annotations: {{ include "balsa.strings" (list (.Values.jobs).podAnnotations) }}
spec:
  {{- include "balsa.pod" . | nindent 2 }}
  {{- with (.Values.affinity).nodeAffinity }}
  affinity: { nodeAffinity: {{ toJson . }} }
  {{- end }}
{{- end }}

{{- define "balsa.jobResources" -}}
{{- (.Values.jobs).resources | default (dict "requests" (dict "cpu" "100m" "memory" "128Mi") "limits" (dict "memory" "512Mi")) | toJson }}
{{- end }}

{{- define "balsa.serviceAccount" -}}
{{- (.Values.serviceAccount).name | default (empty (.Values.serviceAccount).create | ternary "" (include "balsa.name" .)) }}
{{- end }}

{{/* Items of `args` that run files of scripts/. Takes the root context and their names. */}}
{{- define "balsa.script" -}}
- sh
- -c
- |
  {{- range rest . }}
  {{- (first $).Files.Get (printf "scripts/%s.sh" .) | trim | nindent 2 }}
  {{- end }}
- {{ last . }}
{{- end }}

{{/* Items of `env`. Takes the root context and the Secret's name. A password in `config` overrides the Secret's. */}}
{{- define "balsa.passwords" -}}
{{- $auth := (first .).Values.auth -}}
- name: BALSA_PASSWORD
  valueFrom:
    secretKeyRef: { name: {{ last . | quote }}, key: {{ and $auth.existingSecret $auth.existingSecretPasswordKey | default "password" | quote }} }
{{- if not (include "balsa.directive" (list (first .).Values.config "raft\\.cluster-password(-file)?")) }}
- name: BALSA_CLUSTER_PASSWORD
  valueFrom:
    secretKeyRef: { name: {{ last . | quote }}, key: cluster-password }
{{- end }}
{{- end }}

{{/* What CONFIG is called; empty if it is disabled. */}}
{{- define "balsa.configCommand" -}}
{{- include "balsa.directive" (list . "rename-command[ \\t]+\"?config\"?") | default "CONFIG" | trimAll "\"'" }}
{{- end }}

{{/* Items of `env` for scripts/common.sh, without the size. */}}
{{- define "balsa.scriptEnv" -}}
- { name: NAME, value: {{ include "balsa.name" . | quote }} }
- { name: DOMAIN, value: {{ include "balsa.domain" . | quote }} }
- { name: TLS, value: {{ include "balsa.clientTls" . | quote }} }
{{- end }}

{{/* The server's options that all nodes share, as items of `args`. */}}
{{- define "balsa.options" -}}
{{- $options := list }}
{{- if (include "balsa.standalone" . | fromJson).enabled }}
{{- $options = list "--raft.standalone-port" "7379" }}
{{- end }}
{{- if .Values.tls.existingSecret }}
{{- $modes := dict "allow" "--tls-cluster no" "prefer" "--tls-cluster yes" "require" "--tls-cluster yes --port 0 --tls-port 6379" }}
{{- $files := "--tls-ca-cert-file /tls/ca.crt --tls-cert-file /tls/tls.crt --tls-key-file /tls/tls.key" }}
{{- $line := printf "%s --tls-auth-clients %s %s" (get $modes (include "balsa.tlsMode" .)) .Values.tls.authClients $files }}
{{- $options = concat $options (splitList " " $line) }}
{{- end }}
{{- include "balsa.items" $options }}
{{- end }}

{{/* A list that continues another; nothing if it is empty. */}}
{{- define "balsa.items" -}}
{{- with . }}{{ toYaml . }}{{ end }}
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
- { name: tls, secret: { secretName: {{ quote . }} } }
{{- end }}
{{- end }}
