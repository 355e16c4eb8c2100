{{- /* Only when persistence.size grows. The job's account may touch just these claims and StatefulSets. */}}
{{- $name := include "balsa.name" . }}
{{- $size := include "balsa.bytes" .Values.persistence.size | int64 }}
{{- $steps := printf "To replace the volumes instead, with 3 or more replicas: 1. kubectl -n %s delete statefulset --cascade=orphan -l app.kubernetes.io/name=balsa,app.kubernetes.io/instance=%s 2. Repeat this command. 3. For one pod at a time, delete its claim (--wait=false) and the pod, and wait until it is ready" .Release.Namespace .Release.Name }}
{{- $sets := list }}
{{- range until (int .Values.groups) }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-g%d" $name .) }}
{{- $claim := (first .spec.volumeClaimTemplates).spec }}
{{- $present := include "balsa.bytes" $claim.resources.requests.storage | int64 }}
{{- if or (lt $size $present) (ne ($claim.storageClassName | default "") (include "balsa.storageClass" $ | trimPrefix "-")) }}
{{- fail (printf "Volumes of %s cannot shrink or change their storageClass. %s" $claim.resources.requests.storage $steps) }}
{{- end }}
{{- if gt $size $present }}{{ $sets = append $sets .metadata.name }}{{ end }}
{{- end }}
{{- end }}
{{- if $sets }}
{{- $claims := list }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- $isSmaller := lt (include "balsa.bytes" .spec.resources.requests.storage | int64) $size }}
{{- if and (regexMatch (printf "^data-%s-g[0-9]+-[0-9]+$" $name) .metadata.name) (eq .status.phase "Bound") $isSmaller }}
{{- $claims = append $claims .metadata.name }}
{{- end }}
{{- end }}
{{- $first := set (include "balsa.hook" -2 | fromYaml) "helm.sh/hook" "pre-upgrade" }}
{{- $metadata := include "balsa.metadata" (dict "root" . "suffix" "-resize" "annotations" $first) | nindent 2 }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: {{ toJson $sets }}, verbs: [get, delete] }
  {{- if $claims }}
  - { apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: {{ toJson $claims }}, verbs: [patch] }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-resize }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-resize, namespace: {{ quote .Release.Namespace }} }
{{- /* The storage may refuse, so the claims come before the prepare job. That may refuse too, so the StatefulSets come after it. */}}
{{- range $job := list (dict "suffix" "-resize" "weight" "-1" "claims" $claims) (dict "suffix" "-orphan" "weight" "2" "sets" $sets) }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "balsa.metadata" (dict "root" . "suffix" $job.suffix "annotations" (set $first "helm.sh/hook-weight" $job.weight)) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    {{- include "balsa.jobPod" . | nindent 4 }}
      serviceAccountName: {{ $name }}-resize
      restartPolicy: Never
      containers:
        - name: resize
          {{- include "balsa.container" . | nindent 10 }}
          env:
            - { name: SIZE, value: {{ quote .Values.persistence.size }} }
            - { name: CLAIMS, value: {{ join " " $job.claims | quote }} }
            - { name: STATEFUL_SETS, value: {{ join " " $job.sets | quote }} }
            - { name: REPLACE_STEPS, value: {{ quote $steps }} }
          args: {{- include "balsa.script" (list . "api" "resize") | nindent 12 }}
          resources: {{ include "balsa.jobResources" . }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
{{- end }}
{{- end }}
{{- end }}
