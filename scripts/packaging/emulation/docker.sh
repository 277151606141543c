# Docker in the guest. Compose runs outside it, where it is faster.

# boot_docker: boots the unpacked guest, and starts Docker in it.
boot_docker() {
  make_disk
  boot
  # Docker does not wait long enough for a containerd that it starts itself.
  start_containerd
  daemon dockerd 'API listen on' 'dockerd --containerd /run/containerd/containerd.sock'
}

# start_docker: boots the guest, and loads the image, whose name is then $image.
start_docker() {
  from_conda docker-compose docker-compose=5.5.1
  built image
  unpack_guest
  cp "$common/image" guest/kq.oci.tar
  boot_docker
  guest -O forward -L "$work/docker.sock:/run/docker.sock"
  requires "Docker loads the image" guest docker load -i /kq.oci.tar
  image=$(awk '/^Loaded image/ && !/-root$/ { print $3 }' log)
}

# compose ARGUMENT…: for deploy/compose/$setup.yaml, with the part's override.yaml.
compose() {
  bounded env -i "PATH=$PATH" "HOME=$work" "DOCKER_HOST=unix://$work/docker.sock" \
    docker-compose -p "$setup" -f "$root/deploy/compose/$setup.yaml" -f override.yaml "$@"
}

# Each health check takes seconds under emulation.
slow_checks='healthcheck: { interval: 3m, start_interval: 30s, start_period: 15m, timeout: 2m }'
