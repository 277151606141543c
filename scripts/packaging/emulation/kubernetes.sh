# A Kubernetes cluster whose only node is the guest. The control plane runs outside it, where it is faster.
# It has one local volume, and no kube-proxy or DNS.

api_port=$((port + 3))

start_kubernetes() {
  from_conda etcd etcd=3.4.16
  # This package brings the kubelet too.
  from_conda kube-apiserver kubernetes-server=1.34.3
  from_conda kubectl kubernetes-client=1.34.3
  needs openssl gcc libc6-dev
  built image
  unpack_guest
  put_node_files
  put_pause_image
  make_disk
  boot
  start_containerd
  quietly guest 'ctr -n k8s.io images import /pause.tar && ctr -n k8s.io images import /kq.oci.tar'
  start_control_plane
  guest -O forward -R "$api_port:127.0.0.1:$api_port"
  guest 'cat >/kubeconfig' <kubeconfig
  daemon kubelet 'Successfully registered node' '/kubelet --kubeconfig /kubeconfig --config /kubelet.yaml --housekeeping-interval 60s'
}

start_control_plane() {
  local clients=http://127.0.0.1:$((port + 4)) token server
  empty_home
  export KUBECONFIG=$work/kubeconfig
  quietly openssl genrsa -out account.key 2048
  token=$(openssl rand -hex 16)
  echo "$token,admin,1,system:masters" >tokens.csv
  etcd --data-dir etcd --unsafe-no-fsync --{listen,advertise}-client-urls="$clients" \
    --listen-peer-urls "http://127.0.0.1:$((port + 5))" >etcd.log 2>&1 &
  kube-apiserver --etcd-servers "$clients" --{bind,advertise}-address=127.0.0.1 --secure-port $api_port --cert-dir certs \
    --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24 --token-auth-file tokens.csv \
    --service-account-{key,signing-key}-file=account.key --service-account-issuer kq >apiserver.log 2>&1 &
  server=$!
  await "the API server's certificate" $server test -s certs/apiserver.key
  quietly kubectl config set-cluster own --server "https://127.0.0.1:$api_port" --certificate-authority certs/apiserver.crt --embed-certs
  quietly kubectl config set-credentials admin --token "$token"
  quietly kubectl config set-context own --cluster own --user admin
  quietly kubectl config use-context own
  await "the API server" $server kubectl get --raw /readyz
  kube-controller-manager --kubeconfig kubeconfig --secure-port 0 --leader-elect=false --node-monitor-grace-period 10m \
    --flex-volume-plugin-dir "$work/flex" >controllers.log 2>&1 &
  kube-scheduler --kubeconfig kubeconfig --secure-port 0 --leader-elect=false >scheduler.log 2>&1 &
  quietly kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
  quietly kubectl create -f - <<'END'
apiVersion: v1
kind: PersistentVolume
metadata: { name: data }
spec:
  capacity: { storage: 20Gi }
  accessModes: [ReadWriteOnce]
  local: { path: /volume }
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/os, operator: Exists }] }] } }
END
}

put_node_files() {
  cp "$common/image" guest/kq.oci.tar
  cp "$(command -v kubelet)" guest/
  mkdir -p guest/volume guest/etc/cni/net.d
  cat >guest/etc/cni/net.d/pods.conflist <<'END'
{ "cniVersion": "1.0.0", "name": "pods",
  "plugins": [{ "type": "bridge", "isDefaultGateway": true, "ipam": { "type": "host-local", "subnet": "10.88.0.0/24" } }] }
END
  cat >guest/kubelet.yaml <<'END'
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDNS: [10.0.2.15]
clusterDomain: cluster.local
enableServer: false
makeIPTablesUtilChains: false
localStorageCapacityIsolation: false
runtimeRequestTimeout: 10m
END
}

# The image that holds a pod's namespaces. containerd.toml names it.
put_pause_image() {
  gcc -static -xc -o pause - <<<'int pause(); int main() { for (;;) pause(); }'
  tar -cf layer.tar pause
  cat >config.json <<END
{ "architecture": "amd64", "os": "linux", "config": { "Entrypoint": ["/pause"] },
  "rootfs": { "type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -c 1-64)"] } }
END
  echo '[{ "Config": "config.json", "RepoTags": ["localhost/pause:local"], "Layers": ["layer.tar"] }]' >manifest.json
  tar -cf guest/pause.tar config.json manifest.json layer.tar
}
