# The image under Docker: the compose files, an arbitrary user as on OpenShift, and Testcontainers' Kafka module for Node.
# It needs Docker with Compose, and Node.

made image
quietly docker load -i "$package"
version=$(basename "$package" | sed -E 's/^kq-(.*)-[^-]*$/\1/')
export KQ_IMAGE="kq:$version"
round_trip='kq wait cluster >/dev/null && kq topic create orders >/dev/null && echo a | kq produce orders >/dev/null &&
  kq consume orders -s earliest --until-end'

for name in single-node three-nodes; do
  set -- docker compose -p "kq-trial-$$" -f "$root/deploy/compose/$name.yaml"
  succeeds "$name.yaml starts" "$@" up -d --wait
  expect "$name.yaml serves" a "$(output docker exec "$("$@" ps -q | head -n 1)" sh -c "$round_trip")"
  quietly "$@" down -v
done

container=$(docker run -d --user 1000670000:0 --read-only --tmpfs /tmp "$KQ_IMAGE")
expect "an arbitrary user of group 0 serves" a "$(output docker exec "$container" sh -c "$round_trip")"
quietly docker stop "$container"
expect "docker stop shuts it down cleanly" 0 "$(docker inspect -f '{{.State.ExitCode}}' "$container")"
quietly docker rm -v "$container"

# The module reads the tag as a release of cp-kafka.
quietly docker tag "$KQ_IMAGE" kq:7.6.0
cd "$work"
cp "$root/scripts/packaging/containers/with_testcontainers.mjs" .
quietly npm install --no-save --prefix . @testcontainers/kafka@12.2.0 kafkajs@2.2.4
expect "Testcontainers starts it, and KafkaJS writes to it" 1 "$(output node with_testcontainers.mjs kq:7.6.0)"
