# The shell examples that the manual of 0.12.0 added.

## one broker
broker localhost:9092 memory.limit.bytes=536870912 log.dirs=disk1,disk2
kq topic create orders -p 2 && seq 4 | kq produce orders:0
printf 'prefixes: [shop.]\ntopics:\n  - name: shop.carts\n' >shop.yaml; kq apply shop.yaml --plan-only # varies
kq apply shop.yaml --prune --yes
kq topic list -o name
kq doctor --only clients # varies
kq client list --top -o json # varies
kq broker drain 1 --log-dir disk2 # varies
kq consume orders --until-end

## maintenance
cluster localhost:9092 localhost:9192
kq topic create orders --replica-assignment 2:1 && kq topic create events --replica-assignment 1
kq wait cluster --brokers 2 --healthy --ensemble --for 2m # varies
kq broker demote 2 --maintenance --undo-file undo.sh # varies
kq cluster health | grep maintenance
sh undo.sh >&2 && kq cluster health | grep -c maintenance
kq topic alter events --replication-factor 2 --throttle 30MB/s # varies
