{{/*
An upgrade with --reuse-values lacks the defaults of values that its former chart did not have. So templates
read those as (.Values.a).b, and supply any default that is not empty.
*/}}

{{/* Short enough for the suffixes of StatefulSets and CronJobs. */}}
{{- define "balsa.name" -}}
{{- $chart := .Values.nameOverride | default "balsa" -}}
{{- $name := contains $chart .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $chart) -}}
{{- .Values.fullnameOverride | default $name | trunc 44 | trimSuffix "-" -}}
{{- end }}

{{/* The values of standaloneService, as JSON. */}}
{{- define "balsa.standalone" -}}
{{- $defaults := dict "enabled" true "type" "ClusterIP" "port" 6379 "annotations" dict -}}
{{- mergeOverwrite $defaults (.Values.standaloneService | default dict) | toJson -}}
{{- end }}

{{- define "balsa.release" -}}
app.kubernetes.io/name: balsa
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "balsa.selector" -}}
{{ include "balsa.release" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* An object's metadata. Takes `root`, and optionally a `suffix` for the name, `labels` and `annotations`. */}}
{{- define "balsa.metadata" -}}
{{- $own := dict "app.kubernetes.io/version" .root.Chart.AppVersion "app.kubernetes.io/managed-by" .root.Release.Service -}}
name: {{ include "balsa.name" .root }}{{ .suffix }}
labels: {{ include "balsa.strings" (list .root.Values.commonLabels .labels $own (include "balsa.release" .root | fromYaml)) }}
annotations: {{ include "balsa.strings" (list .root.Values.commonAnnotations .annotations) }}
{{- end }}

{{/* A list of maps as one, with strings as values. Later maps win. */}}
{{- define "balsa.strings" -}}
{{- $all := dict }}
{{- range . }}{{ range $key, $value := . }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $all $key (toString $value) }}{{ end }}
{{- end }}{{ end }}
{{- toJson $all }}
{{- end }}

{{/* Takes defaults and a value whose keys replace theirs; null removes one. */}}
{{- define "balsa.override" -}}
{{- $all := first . }}
{{- range $key, $value := last . }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $all $key }}{{ else }}{{ $_ := set $all $key $value }}{{ end }}
{{- end }}
{{- toJson $all }}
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

{{- define "balsa.tlsMode" -}}
{{- if .Values.tls.existingSecret }}{{ .Values.tls.mode | default "require" }}{{ else }}off{{ end }}
{{- end }}

{{/* Options of balsa-admin and redis-cli: they call the nodes as the nodes call each other. */}}
{{- define "balsa.clientTls" -}}
{{- if has (include "balsa.tlsMode" .) (list "prefer" "require") -}}
--tls --cacert /tls/ca.crt --cert /tls/tls.crt --key /tls/tls.key
{{- end }}
{{- end }}

{{/* Takes the text of a redis.conf and a pattern for a directive. Gives its last value, with any quotes. */}}
{{- define "balsa.directive" -}}
{{- $start := printf "(?im)^[ \\t\\x{feff}\\x{a0}]*%s[ \\t]+" (last .) }}
{{- with regexFindAll (print $start ".*") (first . | default "") -1 }}{{ regexReplaceAll $start (last .) "" | trim }}{{ end }}
{{- end }}

{{/* The path of the Raft log under this redis.conf; empty if it has none. */}}
{{- define "balsa.logPath" -}}
{{- $dir := include "balsa.directive" (list . "dir") | trimAll "\"'" }}
{{- with include "balsa.directive" (list . "raft\\.log-filename") | default "redisraft.db" | trimAll "\"'" }}
{{- isAbs . | ternary . (printf "%s%s/%s" (isAbs $dir | ternary "" "/data/") $dir .) | clean }}
{{- end }}
{{- end }}

{{/* A claim template cannot change, so a release that runs without a class does not take the global one. */}}
{{- define "balsa.storageClass" -}}
{{- $shared := (.Values.global).storageClass | default (.Values.global).defaultStorageClass }}
{{- range ((lookup "apps/v1" "StatefulSet" .Release.Namespace (print (include "balsa.name" .) "-g0")).spec).volumeClaimTemplates }}
{{- if not (hasKey .spec "storageClassName") }}{{ $shared = "" }}{{ end }}
{{- end }}
{{- .Values.persistence.storageClass | default $shared | default "" }}
{{- end }}

{{/* The metadata of the claim template, as JSON. Takes a map that may have `labels` and `annotations`. */}}
{{- define "balsa.claimMetadata" -}}
{{- $metadata := dict "name" "data" }}
{{- range $key, $map := pick . "labels" "annotations" }}
{{- with include "balsa.strings" (list $map) | fromJson }}{{ $_ := set $metadata $key . }}{{ end }}
{{- end }}
{{- toJson $metadata }}
{{- end }}

{{/* A Kubernetes quantity in bytes. */}}
{{- define "balsa.bytes" -}}
{{- $units := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit | default 1) | int64 }}
{{- end }}

{{/* The annotations of an object that exists only while a change is prepared. Takes its weight. */}}
{{- define "balsa.hook" -}}
helm.sh/hook: pre-upgrade,pre-rollback
helm.sh/hook-weight: {{ quote . }}
helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
helm.sh/hook-output-log-policy: hook-failed
{{- end }}

{{/* Not empty while the first pod's restore has not succeeded. */}}
{{- define "balsa.isRestoring" -}}
{{- range ((lookup "v1" "Pod" .Release.Namespace (print (include "balsa.name" .) "-g0-0")).status).initContainerStatuses }}
{{- if and (eq .name "restore") (not .ready) }}yes{{ end }}
{{- end }}
{{- end }}
