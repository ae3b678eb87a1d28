#!/bin/bash
# Installs, upgrades and rolls back releases on a real API server: releases.sh CHART EMPTY-DIRECTORY. It stops at the first check that fails.
set -Eeuo pipefail
trap 'echo "line $LINENO has failed: $BASH_COMMAND" >&2' ERR
chart=$1
export HELM_MAX_HISTORY=0
source "$(dirname "$0")/api-server.sh" "$2"

field() { kubectl get "$1" -o "jsonpath={$2}"; }
upgrade() { helm upgrade "$1" "$chart" --reuse-values --set "$2"; }

# refused TEXT COMMAND...
refused() {
  if "${@:2}" > refusal 2>&1 || ! grep -qF -- "$1" refusal; then echo "${*:2} was not refused with '$1': $(cat refusal)" >&2; exit 1; fi
}

# Plays the kubelet for the Job in job.json, with the rights of its ServiceAccount.
run_job() {
  kubectl create token "$1-tessera-check" > token
  TOKEN_FILE=token NODE_EXTRA_CA_CERTS=certificates/apiserver.crt KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=6443 node -e '
    const [{ command, env }] = require("./job.json").items.find(({ kind }) => kind === "Job").spec.template.spec.containers;
    process.execve(process.execPath, command, { ...Object.fromEntries(env.map(({ name, value }) => [name, value])), ...process.env });' --no-warnings
}

# Runs the hooks of a chart that is rendered without lookup, as Argo CD does before a sync.
presync() {
  helm template "$1" "$chart" --set "$2" --show-only templates/preflight.yaml | kubectl apply -f - -o json > job.json
  run_job "$1"
}

# Runs `helm rollback RELEASE [REVISION]`, and plays the Job controller for its hook.
rollback() {
  local jobs=(jobs -l "app.kubernetes.io/instance=$1") now=2026-01-01T00:00:00Z status
  kubectl delete "${jobs[@]}"
  helm rollback "$@" &
  until kubectl get "${jobs[@]}" -o json > job.json && grep -q PLAN job.json; do kill -0 $! || return; sleep 0.2; done
  if run_job "$1"; then
    status="completionTime: '$now', conditions: [{ type: SuccessCriteriaMet, status: 'True' }, { type: Complete, status: 'True' }]"
  else
    status="conditions: [{ type: FailureTarget, status: 'True' }, { type: Failed, status: 'True' }]"
  fi
  kubectl patch -f job.json --subresource status -p "status: { startTime: '$now', $status }"
  wait $!
}

# both_refuse RELEASE VALUES TEXT
both_refuse() {
  refused "$3" helm upgrade "$1" "$chart" --set "$2"
  refused "$3" presync "$1" "$2"
}

echo '== each mode passes the level restricted'
all=tls.existingSecret=tls,auth.existingSecret=auth,archive.url=s3://bucket/shop,archive.keySecret=key,archive.credentialsSecret=aws
all=$all,networkPolicy.enabled=true,serviceMonitor.enabled=true,spread.hosts=required,spread.zones=required,nodeSelector.disk=ssd
all=$all,alerts.enabled=true,dashboard.enabled=true,users.My_app.rules=+@all,users.My_app.existingSecret=app
for values in mode={single,group,cluster} "mode=single,persistence.enabled=false,$all" mode={group,cluster}",witness=true,$all"; do
  helm template shop "$chart" --set "$values" | kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f - > /dev/null
done

echo '== a Secret that a revision owns outlives the upgrade, and no rollback changes it'
cp -r "$chart" earlier
printf 'apiVersion: v1\nkind: Secret\nmetadata: { name: shop-tessera }\ndata: { password: b2xk }\n' > earlier/templates/secret.yaml
helm install shop earlier --set persistence.storageClass=disks
kubectl patch secret shop-tessera -p '{"data":{"second-password":"bmV3"}}'
upgrade shop serviceMonitor.enabled=true
[ "$(field secret/shop-tessera .data)" = '{"password":"b2xk","second-password":"bmV3"}' ]
[ "$(field secret/shop-tessera-metrics .data.username | base64 -d)" = tessera-metrics ]
kubectl patch secret shop-tessera -p '{"data":{"password":"bmV3","second-password":null}}'
upgrade shop group.members=5
presync shop persistence.storageClass=disks,persistence.size=8192Mi
rollback shop
[ "$(field secret/shop-tessera .data)" = '{"password":"bmV3"}' ]

echo '== volumes grow by the commands of the refusal, and no pod stops'
both_refuse shop persistence.storageClass=other 'storageClass cannot change'
both_refuse shop persistence.storageClass=disks,persistence.size=7G 'persistence.size=8Gi'
both_refuse shop persistence.storageClass=disks,persistence.size=40.1Gi 'cannot grow its volumes'
kubectl get pvc -o name | xargs kubectl patch --subresource status -p '{"status":{"phase":"Bound"}}'
pod=$(field pod/shop-tessera-0 .metadata.uid)
tail -n 3 refusal | sh -e
upgrade shop persistence.size=40.1Gi
upgrade shop podLabels.team=shop
[ "$(field pvc/data-shop-tessera-2 .spec.resources)" = "$(field statefulset/shop-tessera '.spec.volumeClaimTemplates[0].spec.resources')" ]
[ "$(field pod/shop-tessera-0 .metadata.uid)" = "$pod" ]

echo '== a ConfigMap stays as long as a pod mounts it'
former=configmap/$(field pod/shop-tessera-0 '.spec.volumes[*].configMap.name')
files=$(field "$former" .data)
upgrade shop cores=3
[ "$(field "$former" .data)" = "$files" ]
kubectl delete pods -l app.kubernetes.io/instance=shop
upgrade shop cores=3
refused NotFound kubectl get "$former"

echo '== one server becomes a group, and stays one'
helm install one "$chart" --set mode=single
both_refuse one witness=true 'witness cannot change'
presync one mode=group
upgrade one mode=group,group.members=5
both_refuse one mode=single 'the mode cannot change from group to single'
both_refuse one tls.existingSecret=tls 'with and without TLS'
kubectl annotate statefulset/one-tessera tessera/transient- tessera/primaries- tessera/replicas-
both_refuse one group.members=3 'would not leave the group'
kubectl scale statefulset/one-tessera --replicas 0
upgrade one tls.existingSecret=tls
[ "$(field statefulset/one-tessera .spec.replicas)" = 5 ]

echo '== neither an upgrade nor a rollback cuts off pods of a cluster'
helm install big "$chart" --set mode=cluster
refused 'cluster add localhost:6379 big-tessera-6.big-tessera-pods:6379 --replica big-tessera-7' upgrade big cluster.primaries=4
refused 'cluster add localhost:6379 --replica big-tessera-6' upgrade big cluster.replicas=2
both_refuse big mode=cluster,cluster.primaries=6,cluster.replicas=0 'cannot change together'
both_refuse big mode=cluster,cluster.replicas=0 'cluster remove localhost:6379 big-tessera-3.big-tessera-pods:6379'
kubectl scale statefulset/big-tessera --replicas 8
upgrade big cluster.primaries=4
helm get hooks big --revision 1 | tee hooks.yaml | grep 'helm.sh/hook: pre-rollback'
kubectl apply -f hooks.yaml -o json > job.json
refused 'may own slots' run_job big
kubectl scale statefulset/big-tessera --replicas 6
run_job big

echo '== a rollback returns to a former Secret only while the rollout that replaces it is not complete'
helm install own "$chart" --set auth.existingSecret=first,users.app.rules=+get,users.app.existingSecret=app
kubectl wait --for create pod/own-tessera-2
kubectl create secret generic app --from-literal password=of-app
[ "$(upgrade own auth.existingSecret=misspelled | grep WARNING)" = 'WARNING: there is no Secret misspelled with the entry password yet.' ]
rollback own 1
upgrade own users.app.passwordKey=next
kubectl wait --for jsonpath=.status.observedGeneration=4 statefulset/own-tessera
kubectl patch statefulset/own-tessera --subresource status -p "status: { currentRevision: $(field statefulset/own-tessera .status.updateRevision) }"
refused 'the user app has moved' rollback own 1
grep 'kubectl delete' refusal | sh -e

echo '== a rollback without a Job does not return to a generated password that is retired'
ways=(--debug=false)
! helm install --help | grep -q -- --server-side || ways=(--server-side={true,false})
kubectl create secret generic mine --from-literal password=of-mine
for way in "${ways[@]}"; do
  helm install plain "$chart" "$way"
  upgrade plain auth.existingSecret=misspelled
  helm rollback plain
  for move in auth.existingSecret=mine auth.passwordKey=next; do
    # No pod becomes ready, so Helm gives up on a rollout that goes on. Its hooks have to end within the timeout.
    former=$(field statefulset/plain-tessera .metadata.generation)
    refused 'UPGRADE FAILED' helm upgrade plain "$chart" --set "$move" --wait --timeout 8s
    generation=$(field statefulset/plain-tessera .metadata.generation)
    [ "$generation" -gt "$former" ]
    refused generated-password-is-retired helm rollback plain 1
    [ "$(field statefulset/plain-tessera .metadata.generation)" = "$generation" ]
    kubectl delete secret -l owner=helm,name=plain,status=pending-rollback
    helm upgrade plain "$chart" --set "$move"
    refused 'UPGRADE FAILED' helm upgrade plain "$chart" --set 'podLabels.a=bad value'
    refused generated-password-is-retired helm rollback plain 1
    kubectl delete secret -l owner=helm,name=plain,status=pending-rollback
    helm upgrade plain "$chart" --reset-values
    helm rollback plain 1
  done
  upgrade plain auth.existingSecret=mine | grep 'kubectl delete -n shop secret plain-tessera'
  helm rollback plain --no-hooks
  helm rollback plain 1
  helm uninstall plain
done

echo '== a group that runs without TLS is not rolled back to TLS'
kubectl scale statefulset/own-tessera --replicas 0
upgrade own tls.existingSecret=tls
kubectl scale statefulset/own-tessera --replicas 0
upgrade own tls.existingSecret=
refused 'with and without TLS' rollback own

echo '== a new release does not take old volumes for larger than they are'
helm uninstall one
refused 'install with persistence.size=8Gi' helm install one "$chart" --set persistence.size=9Gi
helm install one "$chart"

echo '== without lookup a password is generated once'
presync new mode=group
first=$(field secret/new-tessera .data.password)
presync new serviceMonitor.enabled=true
[ "${#first}" = 44 ]
[ "$(field secret/new-tessera .data.password)" = "$first" ]
[ "$(field secret/new-tessera-metrics .data.username | base64 -d)" = tessera-metrics ]
echo 'all checks have passed'
