apiVersion: v1
kind: Service
metadata:
  name: {{ include "balsa.name" . }}
  labels: {{- include "balsa.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "balsa.selector" . | nindent 4 }}
  ports:
    - { name: redis, port: {{ .Values.service.port }}, targetPort: redis }
{{- $standalone := include "balsa.standalone" . | fromJson }}
{{- if $standalone.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "balsa.name" . }}-standalone
  labels: {{- include "balsa.labels" . | nindent 4 }}
  annotations: {{ toJson $standalone.annotations }}
spec:
  type: {{ $standalone.type }}
  selector: {{- include "balsa.selector" . | nindent 4 }}
  ports:
    - { name: redis, port: {{ $standalone.port }}, targetPort: standalone }
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "balsa.name" . }}-nodes
  labels: {{- include "balsa.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other before they can be ready.
  publishNotReadyAddresses: true
  selector: {{- include "balsa.selector" . | nindent 4 }}
  ports:
    - { name: redis, port: 6379 }
    - { name: http, port: 8001 }
