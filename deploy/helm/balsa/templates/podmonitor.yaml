{{- if .Values.podMonitor.enabled }}
{{- $login := required "podMonitor.existingSecret must name a Secret with username and password" .Values.podMonitor.existingSecret }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "balsa.metadata" (dict "root" . "labels" .Values.podMonitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "balsa.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      interval: {{ .Values.podMonitor.interval }}
      basicAuth:
        username: { name: {{ $login }}, key: username }
        password: { name: {{ $login }}, key: password }
      {{- with .Values.tls.existingSecret }}
      scheme: https
      tlsConfig:
        # The certificate must have this name.
        serverName: {{ include "balsa.name" $ }}.{{ $.Release.Namespace }}.svc
        ca: { secret: { name: {{ . }}, key: ca.crt } }
        {{- if eq $.Values.tls.authClients "yes" }}
        cert: { secret: { name: {{ . }}, key: tls.crt } }
        keySecret: { name: {{ . }}, key: tls.key }
        {{- end }}
      {{- end }}
{{- end }}
