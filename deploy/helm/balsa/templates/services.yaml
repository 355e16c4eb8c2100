{{- $standalone := include "balsa.standalone" . | fromJson }}
{{- $services := dict "redis" .Values.service }}
{{- if $standalone.enabled }}{{ $_ := set $services "standalone" $standalone }}{{ end }}
{{- range $port, $service := $services }}
---
apiVersion: v1
kind: Service
metadata: {{- include "balsa.metadata" (dict "root" $ "suffix" (eq $port "redis" | ternary "" (print "-" $port)) "labels" .labels "annotations" .annotations) | nindent 2 }}
spec:
  {{- pick . "type" "clusterIP" "loadBalancerClass" "loadBalancerSourceRanges" "externalTrafficPolicy" | toYaml | nindent 2 }}
  selector: {{- include "balsa.selector" $ | nindent 4 }}
  ports:
    - { name: redis, port: {{ .port }}, targetPort: {{ $port }}{{ with .nodePort }}, nodePort: {{ . }}{{ end }} }
{{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "balsa.metadata" (dict "root" . "suffix" "-nodes") | nindent 2 }}
spec:
  clusterIP: None
  # Nodes must find each other before they can be ready.
  publishNotReadyAddresses: true
  selector: {{- include "balsa.selector" . | nindent 4 }}
  ports:
    - { name: redis, port: 6379 }
    - { name: http, port: 8001 }
