{{- /* Runs files/preflight.mjs before anything is applied. With `lookup` only a rollback needs it. */}}
{{- $canLookUp := ne (include "tessera.canLookUp" .) "" }}
{{- $secrets := ternary list (include "tessera.generatedSecrets" . | fromYamlArray | default list) $canLookUp }}
{{- if eq (toString (.Values.preflight).enabled) "false" }}
{{- if $secrets }}
{{- fail "without lookup and preflight no password is generated: set auth.existingSecret, and for Prometheus serviceMonitor.existingSecret" }}
{{- end }}
{{- else if or (not $canLookUp) (not (include "tessera.isPlainGroup" .)) }}
{{- $name := include "tessera.name" . }}
{{- $account := printf "%s-check" $name }}
{{- $hook := dict "helm.sh/hook" (ternary "pre-rollback" "pre-install,pre-upgrade" $canLookUp) }}
{{- $_ := set $hook "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $metadata := dict "name" $account "namespace" .Release.Namespace "labels" (include "tessera.labels" . | fromYaml) "annotations" $hook }}
{{- $plan := dict "name" $name "namespace" .Release.Namespace "secrets" $secrets "refusals" (include "tessera.refusals" . | fromYaml) }}
{{- $_ := set $plan "wanted" (set (include "tessera.shape" . | fromYaml) "persistence" .Values.persistence) }}
{{- if $canLookUp }}
{{- $_ := set $plan "rollback" (dict "release" .Release.Name "passwords" (include "tessera.passwordSources" . | fromJson)) }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- toYaml $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- toYaml $metadata | nindent 2 }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get] }
  {{- if $canLookUp }}
  - { apiGroups: [apps], resources: [controllerrevisions], verbs: [get] }
  {{- end }}
  {{- range $secrets }}
  - { apiGroups: [''], resources: [secrets], resourceNames: [{{ .metadata.name }}], verbs: [get, patch] }
  {{- end }}
  {{- if $secrets }}
  - { apiGroups: [''], resources: [secrets], verbs: [create] }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- toYaml $metadata | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }} }
subjects:
  - { kind: ServiceAccount, name: {{ $account }}, namespace: {{ .Release.Namespace }} }
---
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, and `kubectl apply` would not delete the last one.
  name: {{ $account }}-{{ list .Values .Chart.Version | toJson | sha256sum | trunc 6 }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "tessera.labels" . | nindent 4 }}
  annotations: {{- toYaml $hook | nindent 4 }}
    helm.sh/hook-weight: '1'
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 1
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      # The Services must not select this pod, and a sidecar would keep it from ending.
      labels: {{ merge (dict "app.kubernetes.io/name" "tessera-check" "sidecar.istio.io/inject" "false") .Values.podLabels | toJson }}
      annotations: { linkerd.io/inject: disabled }
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $account }}
      {{- include "tessera.pod" . | nindent 6 }}
      containers:
        - name: check
          {{- include "tessera.container" . | nindent 10 }}
          command: [node, --input-type=module, --eval, {{ .Files.Get "files/preflight.mjs" | quote }}]
          env:
            - { name: PLAN, value: {{ toJson $plan | quote }} }
            - { name: TOKEN_FILE, value: /var/run/secrets/kubernetes.io/serviceaccount/token }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            requests: { cpu: 50m }
            limits: { cpu: 500m, memory: 256Mi }
{{- end }}
