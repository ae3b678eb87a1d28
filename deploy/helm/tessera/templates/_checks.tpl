{{/* Refuses values that contradict each other, and upgrades that would take data or votes away. */}}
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
{{- else if or (has $name $decided) (regexMatch "^(requirepass|masterauth)" $name) }}{{ fail (printf "config.%s cannot be set, since the chart decides it" $name) }}
{{- else if has $name (list "cores" "shards" "io-threads") }}{{ fail (printf "config.%s cannot be set: set cores, from which the threads and maxmemory follow" $name) }}
{{- else if and (eq $values.mode "group") (has $name (list "user" "role" "aclfile")) }}
{{- fail (printf "config.%s cannot be set, since a group keeps its users itself and would ignore later changes: send ACL SETUSER to any pod" $name) }}
{{- else if and (eq $name "maxmemory") (ge (include "tessera.mebibytes" $value | int) (include "tessera.limit" $ | int)) }}{{ fail "config.maxmemory has to be below resources.limits.memory" }}
{{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "tessera.name" .) }}
{{- $was := .metadata.annotations }}
{{- if ne (get $was "tessera/mode") $values.mode }}
{{- fail (printf "the mode cannot change from %s to %s: install a second release, and restore a backup into it" (get $was "tessera/mode") $values.mode) }}
{{- end }}
{{- if and (eq $values.mode "cluster") (ne (get $was "tessera/witness") (toString $values.witness)) }}{{ fail "witness cannot change in a cluster" }}{{ end }}
{{- if ne (get $was "tessera/tls") (toString (ne $values.tls.existingSecret "")) }}
{{- if and (ne $values.mode "single") (gt (int .spec.replicas) 0) }}
{{- fail (printf "pods with and without TLS cannot reach each other. Stop all first, and repeat the upgrade:\n  kubectl scale -n %s statefulset/%s --replicas 0" $.Release.Namespace .metadata.name) }}
{{- end }}
{{- end }}
{{- if and (eq $values.mode "group") (ne (get $was "tessera/pods") (include "tessera.podCount" $)) }}
{{- fail "group.members cannot change: install a second release, and restore a backup into it" }}
{{- end }}
{{- if and (eq $values.mode "cluster") (gt (int .spec.replicas) 0) (ne (int .spec.replicas) (include "tessera.podCount" $ | int)) }}
{{- fail (include "tessera.scaling" (dict "root" $ "from" (int .spec.replicas) "to" (include "tessera.podCount" $ | int))) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The commands that take a cluster from one number of pods to another. */}}
{{- define "tessera.scaling" -}}
{{- $name := include "tessera.name" .root }}
{{- $cli := include "tessera.cli" .root }}
{{- $in := printf "-n %s" .root.Release.Namespace }}
{{- $shard := add1 .root.Values.cluster.replicas | int -}}
the cluster has {{ .from }} pods and the values ask for {{ .to }}, so slots have to move. Run this, and repeat the upgrade:
{{- if gt .to .from }}
  kubectl scale {{ $in }} statefulset/{{ $name }} --replicas {{ .to }}
  kubectl rollout status {{ $in }} statefulset/{{ $name }}
  {{ $cli }} cluster add localhost:6379
  {{- range $i, $pod := untilStep .from .to 1 }}{{ if or (mod $i $shard) (mod (sub $.to $.from) $shard) }} --replica{{ end }} {{ $name }}-{{ $pod }}.{{ $name }}-pods:6379{{ end }}
{{- else }}
  {{ $cli }} cluster remove localhost:6379{{ range untilStep .to .from 1 }} {{ $name }}-{{ . }}.{{ $name }}-pods:6379{{ end }}
  kubectl scale {{ $in }} statefulset/{{ $name }} --replicas {{ .to }}
  {{- if .root.Values.persistence.enabled }}
  kubectl delete {{ $in }} pvc{{ range untilStep .to .from 1 }} data-{{ $name }}-{{ . }}{{ end }}
  {{- end }}
{{- end }}
  {{ $cli }} cluster rebalance localhost:6379
{{- end }}
