# Starts a kube-apiserver and its StatefulSet controller, in the network that chart.test.ts makes: source api-server.sh EMPTY-DIRECTORY
cd "$1"
export HOME=$PWD KUBECONFIG=$PWD/kubeconfig
ip link set lo up
openssl genrsa -out accounts.key 2048 2> /dev/null
echo 'token,admin,1,system:masters' > tokens.csv
etcd --data-dir etcd --unsafe-no-fsync --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 > etcd.log 2>&1 &
kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
  --service-cluster-ip-range 10.96.0.0/16 --token-auth-file tokens.csv --disable-admission-plugins ServiceAccount --service-account-issuer https://127.0.0.1 \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key --authorization-mode RBAC > api.log 2>&1 &
cat > kubeconfig << END
{ "apiVersion": "v1", "kind": "Config", "current-context": "own", "users": [{ "name": "admin", "user": { "token": "token" } }],
  "clusters": [{ "name": "own", "cluster": { "server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": true } }],
  "contexts": [{ "name": "own", "context": { "cluster": "own", "user": "admin", "namespace": "shop" } }] }
END
chmod 600 kubeconfig
timeout 90 sh -c 'until kubectl get --raw /readyz > /dev/null 2>&1; do sleep 1; done' || { tail api.log >&2; exit 1; }
kube-controller-manager --kubeconfig kubeconfig --controllers statefulset,garbagecollector --leader-elect=false --secure-port 0 > manager.log 2>&1 &

kubectl create namespace shop
kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted pod-security.kubernetes.io/warn=restricted
kubectl apply -f - << END
{ "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": { "name": "disks" }, "provisioner": "none", "allowVolumeExpansion": true }
END
# These stand in for the Prometheus operator's definitions, and check no field.
for kind in ServiceMonitor PrometheusRule; do
  kubectl apply -f - << END
{ "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": { "name": "${kind,,}s.monitoring.coreos.com" },
  "spec": { "group": "monitoring.coreos.com", "scope": "Namespaced", "names": { "kind": "$kind", "plural": "${kind,,}s" },
    "versions": [{ "name": "v1", "served": true, "storage": true, "schema": { "openAPIV3Schema": { "type": "object", "x-kubernetes-preserve-unknown-fields": true } } }] } }
END
done
kubectl wait --for condition=established crd --all
