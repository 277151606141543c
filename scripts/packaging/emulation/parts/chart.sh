# One pod of the Helm chart becomes ready, serves records, and keeps them through `helm upgrade`.

. "$here/kubernetes.sh"
from_conda helm kubernetes-helm=4.2.0
start_kubernetes

# With metrics, only the readiness probe starts a process. That takes seconds under emulation, and the broker can stall
# for longer than its default session timeout.
requires "helm install" helm install kq "$root/deploy/helm/kq" --set replicas=1,controllers=1,image.pullPolicy=Never,metrics.enabled=true \
  --set 'config.broker\.session\.timeout\.ms=60000' --set readinessProbe.periodSeconds=30,readinessProbe.timeoutSeconds=60
host=kq-0.kq-nodes.default.svc.cluster.local
pod() { kubectl get pod kq-0 -o "jsonpath={$1}"; }
# await_pod NAME
await_pod() {
  requires "$1" kubectl rollout status statefulset kq --timeout "${timeout_seconds}s"
  # In place of the cluster's DNS.
  guest "sed -i /$host/d /etc/hosts; echo $(pod .status.podIP) $host >>/etc/hosts"
}

await_pod "the pod becomes ready"
produce $host:9092 1 100
expect_records "the pod serves records" $host:9092 100
expect "the bootstrap Service selects the pod" "$(pod .status.podIP)" \
  "$(kubectl get endpointslices -l kubernetes.io/service-name=kq -o 'jsonpath={.items[*].endpoints[*].addresses[0]}')"
expect "the pod has not restarted" 0 "$(pod '.status.containerStatuses[0].restartCount')"

first=$(pod .metadata.uid)
requires "helm upgrade" helm upgrade kq "$root/deploy/helm/kq" --reuse-values --set 'config.log\.retention\.hours=24'
await_pod "the pod becomes ready after the upgrade"
requires "the upgrade has replaced the pod" test "$(pod .metadata.uid)" != "$first"
produce $host:9092 101 200
expect_records "the new pod has the old records" $host:9092 200
