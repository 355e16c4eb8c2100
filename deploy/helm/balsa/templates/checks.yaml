{{- /* Refuses values and changes that cannot be safe. What only the nodes know is checked by scripts/prepare.sh. */}}
{{- $name := include "balsa.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $replicas := int .Values.replicas }}
{{- $restore := .Values.restore | default dict }}

{{- if and .Values.auth.existingSecret (or .Values.auth.password .Values.auth.clusterPassword) }}
{{- fail "auth.existingSecret excludes auth.password and auth.clusterPassword. Set these to \"\"" }}
{{- end }}

{{- $stores := dict }}
{{- if .Values.backup.enabled }}{{ $_ := set $stores "backup.to" .Values.backup.to }}{{ end }}
{{- if and $restore.backup (not (regexMatch "^https?://" $restore.backup)) }}
{{- $_ := set $stores "restore.from" ($restore.from | default .Values.backup.to) }}
{{- else if and $restore.from (not $restore.backup) .Release.IsInstall }}
{{- fail "restore.from is set, but restore.backup is not. Set it to latest, or to the name of a backup" }}
{{- end }}
{{- range $value, $store := $stores }}
{{- $isRemote := and (regexMatch "^:?[^/:]+:" $store) (not (regexMatch "^:(local|memory)\\b|^\\w+://" $store)) }}
{{- if not (or $isRemote (and $.Values.backup.existingClaim (regexMatch "^/backups(/|$)" (clean $store)))) }}
{{- fail (printf "%s is %q, which is no store outside the pod. Use an rclone remote:path, such as store:my-bucket/balsa, or /backups with backup.existingClaim" $value $store) }}
{{- end }}
{{- end }}

{{- $log := include "balsa.logPath" .Values.config }}
{{- $before := (lookup "v1" "ConfigMap" $namespace $name).data | default dict }}
{{- $logBefore := include "balsa.logPath" (get $before "balsa.conf") }}
{{- if and $before (ne $log $logBefore) }}
{{- fail (printf "config moves the Raft log from %q to %q, so the nodes would start empty. Leave dir and raft.log-filename as they are" $logBefore $log) }}
{{- else if and (not $before) $log (not (hasPrefix "/data/" $log)) }}
{{- fail (printf "config puts the Raft log at %s, outside the volume /data. Remove dir and raft.log-filename" $log) }}
{{- end }}

{{- /* Lines of a redis.conf from a server that would keep the first pods from ever becoming ready. */}}
{{- range $directive, $allowed := dict "bind" "\\*|0\\.0\\.0\\.0|::( |$)" "port" "^(6379|0)$" "http-port" "^8001$" "daemonize" "(?i)^no$" }}
{{- $value := include "balsa.directive" (list $.Values.config $directive) | trimAll "\"'" }}
{{- if and $value (not $before) (not (regexMatch $allowed $value)) }}
{{- fail (printf "config has \"%s %s\", with which the pods cannot be reached. Remove that line" $directive $value) }}
{{- end }}
{{- end }}

{{- /* The rest compares with the running release. */}}
{{- $pods := list }}
{{- $ready := list }}
{{- range $pod := (lookup "v1" "Pod" $namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- if and $.Release.IsUpgrade (hasKey $labels "balsa/group") (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) }}
{{- if ne .spec.subdomain (print $name "-nodes") }}
{{- fail (printf "The name %s would make a new, empty cluster in place of that of %s. Keep the name, or restore a backup into another release" $name .metadata.name) }}
{{- end }}
{{- $pods = append $pods . }}
{{- range .status.conditions }}
{{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}{{ $ready = append $ready $pod.metadata.name }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- if and $restore.backup (ne $restore.backup (get $before "restore")) }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-g0-0" $name) }}
{{- /* A release whose restore has failed has volumes too, and may try another backup. */}}
{{- $isRetry := and $before.restore (include "balsa.isRestoring" .) (not $ready) }}
{{- if and $claim (not $isRetry) }}
{{- fail (printf "restore.backup fills only new volumes, and %s exists. To keep its data, remove that value. To replace it: 1. helm -n %s uninstall %s 2. kubectl -n %s delete pvc -l app.kubernetes.io/name=balsa,app.kubernetes.io/instance=%s 3. helm install with these values" $claim.metadata.name $namespace .Release.Name $namespace .Release.Name) }}
{{- end }}
{{- end }}

{{- /* An upgrade that times out still takes effect, but --reuse-values then starts from the one before it. */}}
{{- $record := lookup "v1" "Secret" $namespace (printf "sh.helm.release.v1.%s.v%s" .Release.Name (get $before "revision" | default "0")) }}
{{- if and (eq (dig "metadata" "labels" "status" "" $record) "failed") (ne $before.revision "1") $ready }}
{{- $password := dig "data" "password" "" (lookup "v1" "Secret" $namespace $name) | b64dec }}
{{- $shrinks := or (lt (int .Values.groups) (int $before.groups)) (and (lt $replicas (int $before.replicas)) (has (printf "%s-g0-%d" $name (sub $before.replicas 1)) $ready)) }}
{{- if or $shrinks (ne (.Values.auth.password | default $password) $password) }}
{{- fail (printf "Revision %s failed or timed out, but took effect, and these values would undo its size (groups=%s, replicas=%s) or its password. Repeat that upgrade first, or undo it with helm rollback" $before.revision $before.groups $before.replicas) }}
{{- end }}
{{- end }}

{{- /* Nodes can talk to each other if their TLS modes are at most one step apart. */}}
{{- $steps := dict "off" 0 "allow" 1 "prefer" 2 "require" 3 }}
{{- $mode := include "balsa.tlsMode" . }}
{{- range $pods }}{{ if has .metadata.name $ready }}
{{- $args := list }}
{{- range .spec.containers }}{{ if eq .name "balsa" }}{{ $args = .args }}{{ end }}{{ end }}
{{- $present := dig "annotations" "balsa/tls-mode" (has "--tls-port" $args | ternary "require" "off") .metadata }}
{{- $distance := sub (get $steps $mode) (get $steps $present) }}
{{- if gt $distance 1 }}
{{- fail (printf "%s has TLS mode %s, and cannot talk to a node with %s. Turn TLS on in three upgrades, each with --wait: 1. --set tls.existingSecret=%s,tls.mode=allow 2. --set tls.mode=prefer 3. Switch the clients to TLS, then --set tls.mode=require" .metadata.name $present $mode $.Values.tls.existingSecret) }}
{{- else if lt $distance -1 }}
{{- fail (printf "%s has TLS mode %s, and cannot talk to a node with %s. Turn TLS off in three upgrades, each with --wait: 1. --set tls.mode=prefer 2. --set tls.mode=allow 3. Switch the clients to plaintext, then --set tls.existingSecret=" .metadata.name $present $mode) }}
{{- end }}
{{- if not (has (printf "$(POD_NAME).%s:6379" (include "balsa.domain" $)) $args) }}
{{- fail "clusterDomain is part of the members' addresses, and the running nodes have another. Keep it" }}
{{- end }}
{{- end }}{{ end }}

{{- range $group := until (int .Values.groups) }}
{{- $set := lookup "apps/v1" "StatefulSet" $namespace (printf "%s-g%d" $name $group) }}
{{- range ($set.spec).volumeClaimTemplates }}
{{- if ne (include "balsa.claimMetadata" .metadata) (include "balsa.claimMetadata" $.Values.persistence) }}
{{- fail (printf "Kubernetes cannot change persistence.labels or persistence.annotations in a StatefulSet. These steps restart no node: 1. kubectl -n %s delete statefulset --cascade=orphan -l app.kubernetes.io/name=balsa,app.kubernetes.io/instance=%s 2. Upgrade with only this change. 3. Use kubectl label or kubectl annotate on the present claims" $namespace $.Release.Name) }}
{{- end }}
{{- end }}
{{- $restarts := ne (dig "metadata" "annotations" "checksum/pod" "" $set) (include "balsa.node" (list $ $group) | sha256sum) }}
{{- if and $set $restarts (not $.Values.allowDowntime) }}
{{- /* Pods are replaced from the last to the first. So those above the last ready one return before it stops. */}}
{{- $staying := min $replicas $set.spec.replicas | int }}
{{- $up := 0 }}{{ $down := list }}{{ $missed := list }}
{{- range until $staying }}
{{- $pod := printf "%s-%d" $set.metadata.name . }}
{{- if has $pod $ready }}{{ $up = add1 $up }}{{ $missed = $down }}{{ else }}{{ $down = append $down $pod }}{{ end }}
{{- end }}
{{- $serves := gt (mul 2 $up) $staying }}
{{- if and $serves (lt $replicas 3) (gt (max $replicas $set.spec.replicas) 1) }}
{{- fail (printf "This change restarts the nodes, and a group of %d stops while one is down. Make it with replicas=3 and lower that afterwards, or set allowDowntime=true" $replicas) }}
{{- else if and $serves $missed (le (mul 2 (sub $replicas (add1 (len $missed)))) $replicas) }}
{{- fail (printf "This change restarts the nodes, and their group would lose its majority: %s is not ready. Wait for it or repair it, or set allowDowntime=true" (join ", " $missed)) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Charts before 0.4 gave every group this policy, and a template cannot tell whether the hooks will run. */}}
{{- $dropped := lookup "apps/v1" "StatefulSet" $namespace (printf "%s-g%d" $name (int .Values.groups)) }}
{{- if eq (dig "spec" "persistentVolumeClaimRetentionPolicy" "whenDeleted" "" $dropped) "Delete" }}
{{- fail (printf "Kubernetes would delete the claims of %s, even if it still has data. First upgrade to this chart with the present number of groups" $dropped.metadata.name) }}
{{- end }}

{{- if has (printf "%s-g%d-0" $name (int .Values.groups)) $ready }}
{{- range (lookup "batch/v1" "Job" $namespace "").items }}
{{- if and (hasPrefix (print $name "-groups-") .metadata.name) .status.active }}
{{- fail (printf "The job %s may still move slots to the groups that are to leave. Wait for it, or delete it" .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
