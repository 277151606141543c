# The image is read by skopeo, unpacked by umoci, and run as its configuration says: as process 1 of its own
# namespaces, the second time with nothing to write to but /data.

needs skopeo umoci jq iproute2 curl
made image
cd "$work"
unpack_image
docker_field() { skopeo inspect --config "docker-archive:$package:kq:$1" | jq -c "$2"; }
expect "it is an archive of Docker's, too, with two tags" '"1000:1000" "0:0"' \
  "$(docker_field "$version" .config.User) $(docker_field "$version-root" .config.User)"
expect "the tags differ only in their user" "$(docker_field "$version" 'del(.config.User)')" \
  "$(docker_field "$version-root" 'del(.config.User)')"
expect "the -root tag runs as root" 0 "$(jq .process.user.uid bundle-root/config.json)"
config() { jq -r "$1" bundle/config.json; }
# An engine brings this file.
echo "127.0.0.1 localhost" >bundle/rootfs/etc/hosts
contained="env -i $(config '.process.env[]') $(command -v unshare) --root=$work/bundle/rootfs
  $(config '.process | "--wd=\(.cwd) --setuid=\(.user.uid) --setgid=\(.user.gid)"')"

# start VARIABLE…: like docker run -e.
start() {
  $apart sh -c "$enter" bundle/rootfs env -i "$@" ${contained#env -i} $(config '.process.args[]') </dev/null >broker.log 2>&1 &
  broker=$!
}
first() { cat "/proc/$broker/task/$broker/children"; }
inside() { nsenter --mount --net --pid --target $(first) $contained "$@"; }
ended() {
  status=0
  wait "$broker" || status=$?
  broker=
}

start KAFKA_NODE_ID=1 KAFKA_HTTP_LISTENERS=127.0.0.1:9404
await_broker inside kq cluster info
echo a | quietly inside sh -c 'kq topic create orders && kq produce orders'
expect "localhost is advertised" 1 "$(grep -c 'told localhost:9092' broker.log)"
for path in page.js metrics; do
  expect "/$path is served" 200 "$(nsenter --net --target $(first) curl -s --noproxy '*' --compressed -o answer -w '%{http_code}' "127.0.0.1:9404/$path")"
done
inside timeout 1 true
sleep 3
expect "process 1 reaps orphans" 0 "$(ps -o stat= --ppid $(first) | grep -c Z)"
expect "it has the runbooks" 1 "$(inside ls /usr/share/kq/runbooks | grep -cx replay.sh)"
kill -TERM $(first)
ended
expect "SIGTERM stops it cleanly" 0 "$status"
expect "the data is its user's" 1000 "$(stat -c %u bundle/rootfs/data/orders-0)"

expect "appuser is the image's user" 1000:1000 "$(chroot bundle/rootfs sh -c 'echo "$(id -u appuser):$(id -g appuser)"')"
# Kafka's quick start, through the entry point of apache/kafka.
quick_start='cd /opt/kafka && bin/kafka-storage.sh format --standalone -t "$(bin/kafka-storage.sh random-uuid)" -c config/server.properties &&
  exec bin/kafka-server-start.sh config/server.properties'
$apart sh -c "$enter" bundle/rootfs $contained /__cacert_entrypoint.sh sh -c "$quick_start" </dev/null >broker.log 2>&1 &
broker=$!
await_broker inside kq cluster info
kill -TERM $(first)
ended
expect "Kafka's quick start works" 0 "$status"
rm -r bundle/rootfs/tmp/kraft-combined-logs

chmod -R a-w bundle/rootfs/tmp bundle/rootfs/cache
# As files for Docker Compose have it for a single Apache Kafka.
start KAFKA_PROCESS_ROLES=broker,controller KAFKA_LISTENERS=PLAINTEXT://:19092,CONTROLLER://:9093 \
  KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:19092 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER \
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT KAFKA_HEAP_OPTS=-Xmx1G \
  KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9093 KAFKA_NODE_ID=1 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1
await_broker inside kq cluster info -b localhost:19092
expect "variables count, and records stay" a "$(output inside kq consume orders -s earliest --until-end -b localhost:19092)"
kill -TERM $(first)
ended

start KAFKA_NUM_PARTITIONS=many
ended
expect "a wrong variable is named" "2 KAFKA_NUM_PARTITIONS" "$status $(cut -d ' ' -f 1 broker.log)"

# Like docker run IMAGE doctor --from-env, with a file and a command of Bitnami's image.
mkdir bundle/rootfs/mounted
echo log.retention.hours=many >bundle/rootfs/mounted/server.properties
doctor() {
  $apart sh -c "$enter" bundle/rootfs env -i "$@" ${contained#env -i} /entrypoint.sh doctor --from-env --only keys </dev/null >doctor.log 2>&1 &&
    status=0 || status=$?
}
doctor KAFKA_NODE_ID_COMMAND='echo first'
expect "doctor runs the variables' commands" "1 1" "$status $(grep -c 'got "first"' doctor.log)"
doctor KAFKA_MOUNTED_CONF_DIR=/mounted
expect "doctor reads a mounted file" "1 1" "$status $(grep -c 'mounted/server.properties.*got "many"' doctor.log)"
start KAFKA_MOUNTED_CONF_DIR=/mounted
ended
expect "the start reads it too" "2 1" "$status $(grep -c 'mounted/server.properties.*got "many"' broker.log)"
