# The image under Docker: the manual's `docker run`, and single-node.yaml.

. "$here/docker.sh"
start_docker
expect "the second tag runs as root" 0 "$(guest "docker run --rm $image-root id -u")"

quietly guest "docker run -d --name kq -p 127.0.0.1:9092:9092 -v kq:/data $image"
daemon kq 'ready on' 'docker logs -f kq'
produce localhost:9092 1 100
expect_records "docker run serves a published port" localhost:9092 100
expect "docker exec runs Kafka's scripts" orders "$(output guest docker exec kq kafka-topics.sh --bootstrap-server localhost:9092 --list)"
expect "user 1000 owns the volume and the cache" "1000 1000 1000" "$(guest "docker exec kq sh -c 'id -u; stat -c %u /data /cache'" | xargs)"
expect "process 1 reaps orphans" reaped "$(guest docker exec -i kq sh <<<'orphan=$(sleep 1 >/dev/null & echo $!)
  for _ in $(seq 60); do [ -e /proc/$orphan ] || exec echo reaped; sleep 1; done')"
expect "docker stop shuts it down cleanly" 0 "$(guest 'docker stop -t 300 kq >/dev/null && docker wait kq')"

setup=single-node
echo "services: { kq: { $slow_checks } }" >override.yaml
requires "single-node.yaml becomes healthy" compose up -d --wait
produce localhost:9092 1 100
quietly compose down
echo "services: { kq: { $slow_checks, read_only: true, mem_limit: 512m, cap_drop: [ALL] } }" >override.yaml
requires "it becomes healthy with a read-only root, 512 MB and no capabilities" compose up -d --wait
expect_records "the new container has the old records" localhost:9092 100
