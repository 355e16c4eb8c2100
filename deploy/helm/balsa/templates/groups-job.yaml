{{- if gt (int .Values.groups) 1 }}
{{- $tls := include "balsa.clientTls" . }}
{{- $first := include "balsa.peers" (list . 0) | splitList "," | first }}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, so it gets another name whenever its pod would differ.
  name: {{ include "balsa.name" . }}-groups-{{ list .Chart.Version (pick .Values "groups" "image" "auth" "tls" "nodeSelector" "tolerations" "clusterDomain") | toJson | sha256sum | trunc 8 }}
  labels: {{- include "balsa.labels" . | nindent 4 }}
spec:
  backoffLimit: 10
  template:
    spec:
      {{- include "balsa.pod" . | nindent 6 }}
      restartPolicy: OnFailure
      containers:
        - name: groups
          {{- include "balsa.container" . | nindent 10 }}
            - name: REDISCLI_AUTH
              value: $(BALSA_PASSWORD)
          args:
            - sh
            - -ec
            - |
              cli() { node=$1; shift; redis-cli -e {{ $tls }} -h "${node%:*}" -p "${node##*:}" "$@"; }
              formed() { until cli "$1" INFO raft | grep -q '^raft_leader_id:[1-9]'; do sleep 1; done; }
              first={{ $first }}
              formed $first
              nodes=$first
              for other in {{- range $group := untilStep 1 (int .Values.groups) 1 }} {{ include "balsa.peers" (list $ $group) | splitList "," | first }}{{ end }}; do
                formed $other
                nodes="$nodes $other"
              done
              # Links the groups, and gives out only slots that none of them knows a holder of.
              balsa-admin cluster create {{ $tls }} $nodes
              balsa-admin cluster balance {{ $tls }} $first
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 256Mi }
          volumeMounts: {{- include "balsa.mounts" . | nindent 12 }}
      volumes: {{- include "balsa.volumes" . | nindent 8 }}
{{- end }}
