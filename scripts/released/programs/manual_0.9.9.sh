# The shell examples of the manual of 0.9.9.

## quick-start.md
broker localhost:9092
kq topic create orders --partitions 3
printf 'a\nb\nc\n' | kq produce orders -p 0
kq consume orders --until-end
kq consume orders:0 --from-offset 2 --until-end
kq consume orders --group billing --from-beginning -n 2
kq group describe billing # varies
kq offset reset billing --topic orders --to-earliest --execute

## command-line.md
broker localhost:9092
printf 'a\nb\n' | kq produce transfers --transactional-id billing
kq consume transfers --isolation-level read_committed --until-end
kq txn describe billing # varies
kq kafka-topics.sh --bootstrap-server localhost:9092 --list

## apply.md
broker localhost:9092
kq topic create orders
echo '{"id": 1}' | kq produce orders
kq export > cluster.yaml
kq apply cluster.yaml --dry-run
kq apply cluster.yaml

## backup.md
broker localhost:9092
kq topic create orders
echo '{"id": 1}' | kq produce orders
openssl rand -hex 32 > backup.key
kq backup create --to /var/backups/kq --key-file backup.key # varies
kq backup verify --from /var/backups/kq --key-file backup.key # varies
kq backup prune --from /var/backups/kq --key-file backup.key --keep-within 24h --keep-daily 30 --yes # varies
kq backup restore --from /var/backups/kq --key-file backup.key -t orders --rename orders=orders-old # varies

## console.md
broker localhost:9092
echo '{"city": "lisbon", "items": [{"price": 10}]}' | kq produce orders -H source=web
kq consume orders --until-end --grep lisbon
kq consume orders -s @-2h --until-end --where 'value.items[0].price >= 9.5 and header.source == web'

## disaster-recovery.md
broker localhost:9092
kq topic create orders
echo '{"id": 1}' | kq produce orders
kq topic delete orders --yes
kq topic list --deleted # varies
kq topic undelete orders # varies

## monitoring.md
broker localhost:9092
kq config set broker-loggers 1 kafka.request.logger=debug
kq config get broker-loggers 1 # varies

## operations.md
cluster localhost:9092 localhost:9192 localhost:9292
kq topic create orders -r 2
echo '{"id": 1}' | kq produce orders
kq wait cluster --healthy --for 2m >&2; kq cluster health # varies
kq cluster restart-order # varies
kq wait cluster --healthy # varies
kq topic alter orders --replication-factor 3 # varies
kq reassign plan -o plan.json # varies
kq reassign execute plan.json --throttle 30MB/s # varies
kq reassign status # varies
kq cluster repair dry-run # varies
kq topic create prices --config cleanup.policy=compact
kq config set topic orders retention.ms=86400000
kq compact prices # varies
kq compact status # varies
kq cluster verify orders:0 --repair # varies

## security.md
broker localhost:9092 authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users=User:ANONYMOUS
kq acl add alice write --topic orders
kq acl add billing read --topic orders --group billing
kq acl add '*' describe --topic public- --prefix
kq acl check alice write --topic orders
kq acl remove alice write --topic orders --yes
kq quota set --user alice produce=10MB/s consume=20MB/s
kq quota set --client-defaults requests=50 # varies
kq quota set --user-defaults mutations=5 # varies
kq quota set --ip-defaults connections=100 # varies

## tiered-storage.md
broker localhost:9092 remote.log.storage.url=$PWD/store
kq topic create events --config remote.storage.enable=true --config retention.ms=31536000000 --config local.retention.ms=86400000

## queues.md
broker localhost:9092 share.coordinator.state.topic.num.partitions=1
printf '#!/bin/sh\ncat >>sent\n' >send-email; chmod +x send-email
kq topic create emails
printf 'ada@example.com\nbob@example.com\n' | kq produce emails
kq queue work emails --group mailers --from-beginning --concurrency 8 --until-empty -- ./send-email
kq group describe mailers # varies
kq config set group mailers share.delivery.count.limit=8 share.record.lock.duration.ms=60000
kq topic create dlq.emails --config errors.deadletterqueue.group.enable=true
kq config set group mailers errors.deadletterqueue.topic.name=dlq.emails errors.deadletterqueue.copy.record.enable=true
kq queue redrive dlq.emails --dry-run
kq config set group mailers share.redelivery.backoff.ms=1000 share.delivery.time.header=not-before
echo ada@example.com | kq produce emails -H not-before=2030-01-01T09:00:00Z
kq offset reset mailers --topic emails --to-earliest --execute
kq offset seek billing emails:0 1 --execute
kq offset copy --from billing --to billing-queue --share --execute

## schemas.md
broker localhost:9092
echo '{"type": "record", "name": "Payment", "fields": [{"name": "id", "type": "long"}]}' >payment.avsc
echo '{"id": 7}' | kq produce payments --schema payment.avsc
kq consume payments --decode value --where 'value.id == 7' --until-end
kq schema check payments-value payment.avsc
kq topic alter payments --config confluent.value.schema.validation=true

## sql.md
broker localhost:9092
printf '{"id":1,"region":"eu","amount":20.5}\n{"id":2,"region":"us","amount":75}\n{"id":3,"region":"eu","amount":31}\n' | kq produce orders
kq sql "select region, count(*) as n, sum(amount) as total from orders group by region" --until-end
kq sql "create stream large as select id, region, amount from orders where amount > 30" --until-end
kq sql "select * from large" --until-end -o csv > large.csv
kq sql "select max(amount) as most from 'large.csv'"
kq sql "select * from orders" --until-end -o parquet --output-to lake/orders/
kq sql "select count(*) from 'lake/orders'"

## use-in-tests.md
broker localhost:9092 fault.injection.enable=true
kq topic create orders
echo '{"id": 1}' | kq produce orders
kq fault add --api Fetch --topic orders --error NOT_LEADER_OR_FOLLOWER --count 3 # varies
kq fault add --client-id billing --delay 2s --probability 0.1 --seed 7 # varies
kq fault clear # varies
