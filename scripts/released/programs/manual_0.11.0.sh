# The shell examples that the manual of 0.11.0 added.

## one broker
broker localhost:9092 authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users=User:ANONYMOUS
kq topic create orders -c max.message.bytes=5MB && seq 5 | kq produce orders:0
kq offset seek billing orders 2 --execute
kq offset reset billing --topic orders --to-earliest --execute --undo-file offsets.sh
kq offset seek billing orders 4 --execute --undo-file offsets.sh
sh offsets.sh
kq group delete billing --yes --undo-file group.sh
sh group.sh >&2 && kq offset export billing
echo orders,0,99 >ahead.csv; kq offset import ahead.csv ahead --exact --execute
kq config set topic orders retention.ms=1d retention.bytes=10GB --unset max.message.bytes --undo-file config.sh
kq config set topic orders retention.ms=7 --dry-run
sh config.sh
kq topic create orders-v2 --like orders -p 2
kq config get topic orders-v2 max.message.bytes -o json
kq offset delete billing --topic orders-v2:0 --if-exists --yes
kq topic list --sort last-write -o json # varies
kq acl add shop read --topic orders --undo-file acl.sh
sh acl.sh >&2 && eventually '^\[\]' kq acl list -o json
kq quota set --user shop produce=10MB/s --undo-file quota.sh
sh quota.sh >&2 && eventually '^\[\]' kq quota list -o json
kq cluster info --expect-id another
kq doctor --only producer-ids # varies
kq backup create --to backups --alert-after 26h # varies
kq backup restore --from backups -t orders --rename orders=orders-old --require-space # varies
kq consume orders-old --until-end

## migrating.md
broker localhost:9092
broker localhost:9192 log.dirs=target
seq 3 | kq produce orders
export FLOW='--from localhost:9092 --to localhost:9192'
kq mirror start $FLOW
eventually 3 kq consume orders --until-end -b localhost:9192
kq mirror check $FLOW --strict # varies
kq mirror promote $FLOW --strict --yes # varies
echo 4 | kq produce orders -b localhost:9192
kq mirror check $FLOW --strict --items # varies
echo forgotten | kq produce orders
kq mirror check $FLOW --strict --items # varies

## cluster
cluster localhost:9092 localhost:9192
kq wait coordinator localhost:2181 --for 2m # varies
kq topic create orders --replica-assignment 1:2,2:1 && echo a | kq produce orders:0
kq wait topic orders --for 2m # varies
kq broker demote 2 --undo-file demote.sh
kq broker promote 2 --dry-run # varies
sh demote.sh # varies
kq broker catch-up 2 --throttle 30MB/s --for 2m # varies
echo '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2]}]}' >plan.json
kq reassign execute plan.json --throttle 30MB/s --undo-file reassign.sh # varies
sh reassign.sh # varies
eventually '^orders  0  *[12]  *1,2 ' kq topic describe orders # varies

## production.md
kq cluster init 127.0.0.{1..3} --out lost-site --registry --tiered-storage /mnt/tiered-1 # varies
kq cluster init 127.0.0.{1..3} --out site --from lost-site --ca-from lost-site --tiered-storage /mnt/tiered-2 # varies
cmp lost-site/ca.crt site/ca.crt
