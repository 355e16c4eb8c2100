{{- /*
With whenDeleted: Delete, hooks delete the claims of all groups but the first. Kubernetes would also delete those of
a group that --no-hooks has dropped with its data. A job's account may touch just its claims.
*/}}
{{- if eq ((.Values.persistentVolumeClaimRetentionPolicy).whenDeleted | toString) "Delete" }}
{{- $name := include "balsa.name" . }}
{{- $groups := int .Values.groups }}
{{- $before := (lookup "v1" "ConfigMap" .Release.Namespace $name).data | default dict }}
{{- $uninstall := dict "hook" "post-delete" "suffix" "-purge" "from" 1 "to" $groups "replicas" .Values.replicas }}
{{- $shrink := dict "hook" "post-upgrade" "suffix" "-drop" "from" $groups "to" (int $before.groups) "replicas" $before.replicas }}
{{- range $job := list $uninstall $shrink }}
{{- if lt $job.from $job.to }}
{{- $claims := list }}
{{- range $group := untilStep $job.from $job.to 1 }}
{{- range until (int $job.replicas) }}{{ $claims = append $claims (printf "data-%s-g%d-%d" $name $group .) }}{{ end }}
{{- end }}
{{- with $ }}
{{- $hook := set (include "balsa.hook" 0 | fromYaml) "helm.sh/hook" $job.hook }}
{{- $metadata := include "balsa.metadata" (dict "root" . "suffix" $job.suffix "annotations" $hook) | nindent 2 }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
rules:
  - { apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: {{ toJson $claims }}, verbs: [delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}{{ $job.suffix }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}{{ $job.suffix }}, namespace: {{ quote .Release.Namespace }} }
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "balsa.metadata" (dict "root" . "suffix" $job.suffix "annotations" (set $hook "helm.sh/hook-weight" "1")) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    {{- include "balsa.jobPod" . | nindent 4 }}
      serviceAccountName: {{ $name }}{{ $job.suffix }}
      restartPolicy: Never
      containers:
        - name: delete-claims
          {{- include "balsa.container" . | nindent 10 }}
          env:
            - { name: CLAIMS, value: {{ join " " $claims | quote }} }
          args: {{- include "balsa.script" (list . "api" "delete-claims") | nindent 12 }}
          resources: {{ include "balsa.jobResources" . }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
{{- end }}
{{- end }}
{{- end }}
{{- end }}
