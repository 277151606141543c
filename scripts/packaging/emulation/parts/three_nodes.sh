# three-nodes.yaml under Docker replicates a topic, and survives the loss of its leader.

. "$here/docker.sh"
start_docker

setup=three-nodes
brokers=localhost:9092,localhost:9094,localhost:9096
# Three nodes on one emulated processor stall for longer than the default timeouts.
timeouts='environment: { KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: 30000, KAFKA_BROKER_SESSION_TIMEOUT_MS: 60000 }'
echo "services: { kq-1: &node { $slow_checks, $timeouts }, kq-2: *node, kq-3: *node }" >override.yaml
requires "three-nodes.yaml becomes healthy" compose up -d --wait
produce $brokers 1 100
has_full_isr() { guest "kcat -m 60 -b $brokers -L -t orders" | grep 'isrs: .,.,.' >partition; }
await "three in-sync replicas" "$qemu" has_full_isr
quietly compose kill "kq-$(sed -E 's/.*leader (.).*/\1/' partition)"
produce $brokers 101 200
expect_records "two nodes serve all records after the leader is killed" $brokers 200
