{{/* Refuses values that contradict each other. */}}
{{- define "tessera.checks" -}}
{{- $values := .Values }}
{{- if and $values.witness (eq $values.mode "single") }}{{ fail "witness needs mode group or cluster" }}{{ end }}
{{- if and $values.tls.requireClientCertificates (not $values.tls.existingSecret) }}{{ fail "tls.requireClientCertificates needs tls.existingSecret" }}{{ end }}
{{- if and $values.archive.restoreIfEmpty (or (not $values.archive.url) (eq $values.mode "cluster")) }}{{ fail "archive.restoreIfEmpty needs archive.url, and mode single or group" }}{{ end }}
{{- if and (eq $values.mode "cluster") (lt (int $values.cluster.primaries) 3) (gt (int $values.cluster.replicas) 0) (not $values.witness) }}
{{- fail "a cluster with fewer than three primaries needs witness=true, or no replica could be elected" }}
{{- end }}
{{- if and (eq $values.mode "cluster") (not $values.persistence.enabled) }}
{{- fail "a cluster needs persistence.enabled=true: a pod without its files comes back as a new node, so a rollout would lose all data" }}
{{- end }}
{{- if and (ne $values.mode "cluster") (or (ne (int $values.cluster.primaries) 3) (ne (int $values.cluster.replicas) 1) $values.cluster.forward) }}{{ fail "the values below cluster need mode=cluster" }}{{ end }}
{{- if and (ne $values.mode "group") (ne (int $values.group.members) 3) }}{{ fail "group.members needs mode=group" }}{{ end }}
{{- with $values.archive }}
{{- if and (not .url) (or .keySecret .credentialsSecret .endpoint .region) }}{{ fail "the values below archive need archive.url" }}{{ end }}
{{- if and (hasPrefix "file:" .url) (not $values.extraVolumeMounts) }}{{ fail "a file:// archive needs a volume of its own in extraVolumes and extraVolumeMounts" }}{{ end }}
{{- end }}
{{- $decided := list "port" "tls-port" "http-port" "bind" "dir" "daemonize" "group" "witness" "replicaof" "slaveof" "cluster-enabled" "cluster-seeds" "archive-url" }}
{{- range $name, $value := $values.config }}
{{- if kindIs "invalid" $value }}
{{- else if or (has $name $decided) (regexMatch "^(requirepass|masterauth|group-transient)" $name) }}{{ fail (printf "config.%s cannot be set, since the chart decides it" $name) }}
{{- else if has $name (list "cores" "shards" "io-threads") }}{{ fail (printf "config.%s cannot be set: set cores, from which the threads and maxmemory follow" $name) }}
{{- else if and (eq $name "maxmemory") (ge (include "tessera.mebibytes" $value | int) (include "tessera.limit" $ | int)) }}{{ fail "config.maxmemory has to be below resources.limits.memory" }}
{{- end }}
{{- end }}
{{- if and $values.users $values.config.aclfile }}{{ fail "users and config.aclfile exclude each other" }}{{ end }}
{{- range $name, $user := include "tessera.users" . | fromJson }}
{{- if regexMatch `(?i)(^|\s)["']?([>#]|nopass)` $user.rules }}
{{- fail (printf "users.%s.rules cannot have a password or nopass: the password comes from existingSecret" $name) }}
{{- end }}
{{- range list $user.passwordKey (printf "second-%s" $user.passwordKey) }}
{{- if and (eq $user.existingSecret (include "tessera.secret" $)) (has . (list $values.auth.passwordKey $values.auth.secondPasswordKey)) }}
{{- fail (printf "the user %s could log in as default, since both read the entry %s of the Secret %s" $name . $user.existingSecret) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and (or ($values.alerts).enabled $values.serviceMonitor.existingSecret) (not $values.serviceMonitor.enabled) }}
{{- fail "alerts.enabled and serviceMonitor.existingSecret need serviceMonitor.enabled=true" }}
{{- end }}
{{- end }}
