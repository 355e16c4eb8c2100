{{- if (.Values.prometheusRule).enabled }}
{{- $values := .Values.prometheusRule }}
{{- $name := include "balsa.name" . }}
{{- if not (or $values.job .Values.podMonitor.enabled) }}
{{- fail "prometheusRule needs the nodes' metrics. Set podMonitor.enabled, or name your own scrape job in prometheusRule.job" }}
{{- end }}
{{- /* alerts.yml is a copy of deploy/prometheus/alerts.yml. Here its rules see only this release. */}}
{{- $job := printf "job=%q" ($values.job | default (printf "%s/%s" .Release.Namespace $name)) }}
{{- $cronJob := printf "namespace=%q,cronjob=\"%s-backup\"" .Release.Namespace $name }}
{{- $text := .Files.Get "alerts.yml" | replace ",job=~\".*balsa.*\"" "" | replace "job=~\".+\"" $job | replace "cronjob=~\".*balsa.*-backup\"" $cronJob }}
{{- $disabled := $values.disabled | default list }}
{{- range $disabled }}
{{- if not (contains (printf "alert: %s\n" .) $text) }}{{ fail (printf "prometheusRule.disabled names %s, which is not in alerts.yml" .) }}{{ end }}
{{- end }}
{{- $groups := (fromYaml $text).groups }}
{{- range $group := $groups }}
{{- $rules := list }}
{{- range .rules }}
{{- if eq (.alert | default "") "BalsaClusterDown" }}
{{- /* With the job's name known, this also fires for nodes that Prometheus has never seen. */}}
{{- $_ := set . "expr" (printf "absent(balsa_node_info{%s})" $job) }}
{{- end }}
{{- if .alert }}{{ $_ := set .labels "namespace" $.Release.Namespace }}{{ end }}
{{- if not (has .alert $disabled) }}{{ $rules = append $rules . }}{{ end }}
{{- end }}
{{- $_ := set $group "rules" $rules }}
{{- end }}
{{- with $values.additionalRules }}{{ $groups = append $groups (dict "name" "additional" "rules" .) }}{{ end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "balsa.metadata" (dict "root" . "labels" $values.labels) | nindent 2 }}
spec:
  groups: {{- toYaml $groups | nindent 4 }}
{{- end }}
