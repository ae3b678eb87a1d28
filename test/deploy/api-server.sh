#!/bin/bash
# Has a real kube-apiserver judge the chart: api-server.sh CHART EMPTY-DIRECTORY. chart.test.ts gives it a network and processes of its own.
set -euo pipefail
chart=$1
cd "$2"
export HOME=$PWD KUBECONFIG=$PWD/kubeconfig
ip link set lo up
openssl genrsa -out accounts.key 2048 2> /dev/null
echo 'token,admin,1,system:masters' > tokens.csv
etcd --data-dir etcd --unsafe-no-fsync --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 > etcd.log 2>&1 &
kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
  --service-cluster-ip-range 10.96.0.0/16 --token-auth-file tokens.csv --disable-admission-plugins ServiceAccount --service-account-issuer https://127.0.0.1 \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key > api.log 2>&1 &
cat > kubeconfig << END
{ "apiVersion": "v1", "kind": "Config", "current-context": "own", "users": [{ "name": "admin", "user": { "token": "token" } }],
  "clusters": [{ "name": "own", "cluster": { "server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": true } }],
  "contexts": [{ "name": "own", "context": { "cluster": "own", "user": "admin", "namespace": "shop" } }] }
END
chmod 600 kubeconfig
timeout 90 sh -c 'until kubectl get --raw /readyz > /dev/null 2>&1; do sleep 1; done' || { tail api.log >&2; exit 1; }

kubectl create namespace shop
kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted pod-security.kubernetes.io/warn=restricted
# This stands in for the Prometheus operator's definition, and checks no field.
kubectl apply -f - << END
{ "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": { "name": "servicemonitors.monitoring.coreos.com" },
  "spec": { "group": "monitoring.coreos.com", "scope": "Namespaced", "names": { "kind": "ServiceMonitor", "plural": "servicemonitors" },
    "versions": [{ "name": "v1", "served": true, "storage": true, "schema": { "openAPIV3Schema": { "type": "object", "x-kubernetes-preserve-unknown-fields": true } } }] } }
END
kubectl wait --for condition=established crd/servicemonitors.monitoring.coreos.com

all=tls.existingSecret=tls,auth.existingSecret=auth,archive.url=s3://bucket/shop,archive.keySecret=key,archive.credentialsSecret=aws
all=$all,networkPolicy.enabled=true,serviceMonitor.enabled=true,spread.hosts=required,spread.zones=required,nodeSelector.disk=ssd
for values in mode=single mode=group mode=cluster "mode=single,persistence.enabled=false,$all" "mode=group,witness=true,$all" "mode=cluster,witness=true,$all"; do
  # A pod that would not pass the restricted level is a warning here.
  helm template shop "$chart" --namespace shop --set "$values" | kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f - > /dev/null
  echo "accepted: ${values%%,*}"
done

password() { kubectl get secret shop-tessera -o 'jsonpath={.data.password}'; }
helm install shop "$chart" --set mode=cluster > /dev/null
first=$(password)
helm upgrade shop "$chart" --reuse-values --set cores=3 > /dev/null
[ "$(password)" = "$first" ] && echo 'the password is kept'
for values in mode=group cluster.primaries=4 cluster.replicas=0 tls.existingSecret=tls; do
  helm upgrade shop "$chart" --reuse-values --set "$values" 2>&1 || true
done
kubectl scale statefulset/shop-tessera --replicas 8
helm upgrade shop "$chart" --reuse-values --set cluster.primaries=4 > /dev/null && echo 'upgraded after scaling'
