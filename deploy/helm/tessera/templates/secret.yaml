{{- /*
A generated Secret is a hook, so no revision owns it and no rollback brings a password back. One that an earlier chart's revision owns is made
anew with all that it has, and with the annotation that keeps Helm from deleting it. Without `lookup`, preflight.yaml generates the Secrets.
*/}}
{{- if include "tessera.canLookUp" . }}
{{- range include "tessera.generatedSecrets" . | fromYamlArray }}
{{- $found := lookup "v1" "Secret" $.Release.Namespace .metadata.name }}
{{- $annotations := dig "metadata" "annotations" dict $found }}
{{- $isOwned := and (hasKey $annotations "meta.helm.sh/release-name") (not (hasKey $annotations "helm.sh/resource-policy")) }}
{{- if or $isOwned (not (dig "data" .key "" $found)) }}
{{- $data := dict .key (randAlphaNum 32 | b64enc) }}
{{- range $key, $value := .entries }}{{ $_ := set $data $key (b64enc $value) }}{{ end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .metadata.name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{ merge (include "tessera.labels" $ | fromYaml) (dig "metadata" "labels" dict $found) | toJson }}
  annotations: {{ merge (dict "helm.sh/hook" "pre-install,pre-upgrade") .metadata.annotations $annotations | toJson }}
data: {{ mergeOverwrite $data (dig "data" dict $found) | toJson }}
{{- end }}
{{- end }}
{{- end }}
