# Purges that name more records than the brokers can delete, or name them twice.
cluster localhost:9092
background second broker start $BROKER_FLAGS --override={broker.id=2,listeners=PLAINTEXT://localhost:9192,log.dirs=second,zookeeper.connect=$KQ_ZOOKEEPER}; kq wait cluster --brokers 2 --for 2m >&2
kq topic create filed --replica-assignment 1 -o name && seq 3 | kq produce filed
echo '{"partitions": [{"topic": "filed", "partition": 0, "offset": 2}]}' >offsets.json
kq topic purge --offset-json-file offsets.json --before 2 --yes
kq topic purge --offset-json-file offsets.json --before 1 --yes
kq topic create unreplicated --replica-assignment 1:2 -c min.insync.replicas=2 -o name
stop second; eventually unreplicated kq topic describe --under-replicated >&2
seq 3 | kq produce unreplicated -X acks=1
kq topic purge unreplicated --all --dry-run
