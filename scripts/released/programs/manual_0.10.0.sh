# The shell examples that the manual of 0.10.0 added.

## consume.md
broker localhost:9092
printf '%s\n' 'ada:{"id": 1, "amount": 20, "status": "paid"}' 'bob:{"id": 2, "amount": 75, "status": "refunded"}' 'ada:{"id": 3, "amount": 31, "status": "paid"}' 'eve:{"id": 4, "amount": 90, "status": "paid"}' >orders.txt
kq produce orders orders.txt -k :
kq consume orders -n 1
kq consume orders --from-offset 2 --until-end
kq consume orders --last 2 -o table # varies
kq consume orders -n 1 -o ndjson # varies
kq consume orders -n 2 -f '%o %k\n'
kq consume orders --grep refunded --until-end
kq consume orders --where 'key == "ada" and value.amount > 25' --until-end
kq consume orders --count
kq consume orders --count --where 'value.status == "paid"'

## groups.md
broker localhost:9092
printf 'a\nb\nc\nd\ne\n' | kq produce orders
kq consume orders --group billing -n 2
kq consume orders --group billing -n 1
kq group list --lag # varies
kq group describe billing # varies
kq consume orders --group billing --until-end
kq wait group billing --lag 0 --for 10m # varies
kq offset copy --from billing --to invoicing --execute
kq group delete billing --yes

## offsets.md
broker localhost:9092
printf 'a\nb\nc\nd\ne\n' | kq produce orders; kq consume orders --group billing --until-end
kq offset export billing > before.csv
cat before.csv
kq offset reset billing --topic orders --to-earliest
kq offset reset billing --topic orders --to-earliest --execute
kq group list billing --lag # varies
kq offset seek billing orders:0 3 --execute
kq consume orders --group billing -n 1
kq offset import before.csv billing --execute

## produce.md
broker localhost:9092
kq topic create notes
printf 'first\nsecond\n' | kq produce notes
kq consume notes --until-end
printf '%s\n' 'ada:{"id": 1, "amount": 20}' 'bob:{"id": 2, "amount": 75}' 'ada:{"id": 3, "amount": 31}' >orders.txt
kq topic create orders --partitions 3
kq produce orders orders.txt -k : -H source=import -z zstd
kq consume orders --until-end -f '%p %k %v\n' | sort
kq consume orders --from-beginning --until-end -o ndjson > orders.ndjson
kq topic create orders-test --partitions 3
kq produce orders-test orders.ndjson -i ndjson
kq produce orders orders.txt -k : --transactional-id import

## topics.md
broker localhost:9092
kq topic create orders --partitions 3 --config retention.ms=3d
printf 'a\nb\nc\n' | kq produce orders -p 0
kq topic list
kq topic describe orders # varies
kq config set topic orders max.message.bytes=5MB
kq config unset topic orders max.message.bytes
kq topic alter orders --partitions 6
kq topic delete orders --dry-run
kq topic delete orders --yes
kq topic undelete orders # varies

## retention.md
broker localhost:9092
printf 'a\nb\nc\nd\ne\n' | kq produce orders
kq config set topic orders retention.ms=1d retention.bytes=10GB
kq topic purge orders --before 3 --dry-run
kq topic purge orders --before 3 --yes
kq consume orders --until-end -f '%o %v\n'
kq topic create prices --config cleanup.policy=compact
printf 'tea:3\ncoffee:4\n' | kq produce prices -k :
printf 'tea:5\n' | kq produce prices -k :
kq compact prices # varies
kq consume prices --until-end -f '%o %k %v\n'
kq produce prices --key coffee --tombstone

## large-transfers.md
broker localhost:9092
kq topic create visits visits-copy --partitions 1
seq -f 'visit-%g' 50000 > visits.txt
kq produce visits visits.txt
kq consume visits --from-beginning --until-end -o ndjson | kq produce visits-copy -i ndjson
kq consume visits-copy --count

## runbooks.md
broker localhost:9092
printf 'a\nb\nc\n' | kq produce orders; kq consume orders --group billing --until-end
printf '%s\n' '#!/bin/bash' 'set -euo pipefail -o noclobber' 'group=$1 topic=$2' 'kq wait group "$group" --empty --for 1m' 'kq offset export "$group" > "$group-before.csv"' 'kq offset reset "$group" --topic "$topic" --to-earliest --execute' 'kq group list "$group" --lag' >rewind.sh
bash rewind.sh billing orders
bash rewind.sh biling orders
kq offset export billing --topic orders:0
kq consume orders:0 --from-offset 0 -n 1 -o ndjson > poison.ndjson
kq offset seek billing orders:0 1 --execute
kq offset reset billing --topic orders --to-datetime 2024-05-01T12:00Z --execute
kq topic create orders-v2 --partitions 1
kq consume orders --from-beginning --until-end --isolation-level read_committed -o ndjson | kq produce orders-v2 -i ndjson --partitioner key
kq topic create users -c cleanup.policy=compact; echo ada:secret | kq produce users -k :
kq produce users --key ada --tombstone
kq compact users # varies
kq user create billing # varies
head -c 24 /dev/urandom | base64 > new-password
kq user rotate billing --password-file new-password

## sql-server.md
broker localhost:9092
kq sql server --listen localhost:8088 -c auto.offset.reset=earliest
printf '%s\n' 'CREATE STREAM sales (shop STRING, amount INT) WITH (kafka_topic='"'"'sales'"'"', value_format='"'"'JSON'"'"', partitions=1);' 'INSERT INTO sales VALUES ('"'"'oslo'"'"', 20);' 'INSERT INTO sales VALUES ('"'"'oslo'"'"', 5);' 'CREATE TABLE totals AS SELECT shop, SUM(amount) AS total FROM sales GROUP BY shop;' >totals.sql
export SQL=http://localhost:8088
kq sql $SQL < totals.sql
for _ in $(seq 200); do kq sql "select * from totals" $SQL | grep 25 && break; sleep 0.3; done
kq sql "select * from totals where shop = 'oslo'" $SQL
kq sql "pause CTAS_TOTALS_1" $SQL
kq sql "select * from totals" $SQL
kq sql "resume CTAS_TOTALS_1" $SQL
kq sql "drop table totals delete topic" $SQL
kq sql "create table daily as select shop, sum(amount) as total from sales window tumbling (size 1 day, retention 90 days) group by shop" $SQL

## apply.md
broker localhost:9092
kq topic create orders
echo '{"id": 1}' | kq produce orders
kq export > before.yaml
printf '%s\n' topics: '  - name: orders' '    config:' '      retention.ms: 3d' '  - name: invoices' '    partitions: 3' >cluster.yaml
kq apply cluster.yaml --dry-run
kq apply cluster.yaml
kq apply cluster.yaml --dry-run

## backup.md
broker localhost:9092
kq topic create orders
echo '{"id": 1}' | kq produce orders
openssl rand -hex 32 > backup.key
export KQ_BACKUP_KEY_FILE=backup.key
kq backup create --to /var/backups/kq # varies
kq backup verify --from /var/backups/kq # varies
kq consume orders --backup /var/backups/kq
kq backup prune --from /var/backups/kq --keep-within 24h --keep-daily 30 --yes # varies
kq backup restore --from /var/backups/kq -t orders --rename orders=orders-old # varies
kq consume orders-old --until-end
kq backup restore --from /var/backups/kq -t orders --overwrite --yes # varies
kq backup create --to /var/backups/kq --full # varies
kq backup prune --from /var/backups/kq --keep-last 1 --forget-topic orders --yes # varies

## queues.md
broker localhost:9092 share.coordinator.state.topic.num.partitions=1
printf '%s\n' 'address=$(cat)' 'case $address in' '  *@*) echo "$address" >> sent.log ;;' '  *) exit 65 ;;' esac >send-email
kq topic create emails
kq topic create dlq.emails --config errors.deadletterqueue.group.enable=true
kq config set group mailers errors.deadletterqueue.topic.name=dlq.emails errors.deadletterqueue.copy.record.enable=true
printf 'ada@example.com\nbob\n' | kq produce emails
kq queue work emails --group mailers --from-beginning --until-empty -- sh send-email
printf '%s\n' ada@example.com >sent.log
kq consume dlq.emails --from-beginning -n 1
kq group describe mailers # varies
kq config set group mailers share.delivery.count.limit=8 share.record.lock.duration.ms=60000
kq consume dlq.emails --from-beginning --until-end
kq queue redrive dlq.emails --dry-run
kq queue redrive dlq.emails
kq config set group mailers share.redelivery.backoff.ms=1000 share.delivery.time.header=not-before
echo ada@example.com | kq produce emails -H not-before=2030-01-01T09:00:00Z
kq offset reset mailers --topic emails --to-earliest --execute
kq offset seek billing emails:0 1 --execute
kq offset copy --from billing --to billing-queue --share --execute

## reassignment.md
cluster localhost:9092 localhost:9192 localhost:9292
kq topic create orders --replica-assignment 1:2,1:2,1:2 && echo a | kq produce orders -p 0
kq topic describe orders # varies
kq reassign plan --topics orders -o plan.json # varies
cat plan.json # varies
kq reassign execute plan.json --throttle 30MB/s # varies
kq reassign verify plan.json # varies
kq topic alter orders --replication-factor 3 # varies

## replication.md
cluster localhost:9092 localhost:9192 localhost:9292
kq topic create payments --replica-assignment 1:2:3 --config min.insync.replicas=2
echo paid | kq produce payments
kq topic describe payments # varies
kq topic alter payments --config flush.messages=1
kq consume payments --group billing --from-beginning -n 1
kq topic alter __consumer_offsets --config flush.messages=1
kq topic alter payments --delete-config flush.messages
kq wait cluster --brokers 3 --healthy # varies
kq cluster verify payments # varies

## questions.md
cluster localhost:9092 localhost:9192 localhost:9292 localhost:9392
kq topic create shop.orders --partitions 2 --replication-factor 2
kq topic create shop.prices --partitions 1 --config cleanup.policy=compact
printf 'ann:tea\nbob:milk\n' | kq produce shop.orders -k :
kq consume shop.orders --group shop.billing --until-end # varies
echo 'eve:rice' | kq produce shop.orders -k :
echo 'ann:salt' | kq produce shop.orders -k :
printf 'tea:3\nmilk:2\n' | kq produce shop.prices -k :
kq consume shop.orders --count
kq consume shop.orders --last 2
kq consume shop.prices:0 --offset 1 -n 1 -f '%o %k=%v\n'
kq consume shop.prices --from-offset @-1h --to-offset @-0s
kq consume shop.orders --where 'key == "ann"' --until-end
printf 'line 1\nline 2\n' > invoice.txt
kq topic create shop.files --partitions 1
kq produce shop.files invoice.txt
kq produce shop.files invoice.txt -f '%v'
kq config set topic shop.files max.message.bytes=5MB
head -c 3000000 /dev/zero > scan.bin
kq produce shop.files scan.bin -f '%v'
kq produce shop.prices --key tea --tombstone
kq compact shop.prices # varies
kq group list --topic shop.orders # varies
kq topic producers shop.prices # varies
kq group describe shop.billing --state # varies
kq offset export shop.billing > before.csv
kq offset reset shop.billing --topic shop.orders --to-datetime -1h --execute
kq offset copy --from shop.billing --to shop.invoices --execute
kq group delete shop.billing --yes
kq topic list shop.files --usage # varies
kq consume shop.files --from-beginning --until-end -f '%k%v' | wc -c
kq config set topic shop.orders retention.ms=30d
kq topic create shop.sales --partitions 2
kq consume shop.orders --from-beginning --until-end --isolation-level read_committed -o ndjson | kq produce shop.sales -i ndjson
kq topic alter shop.sales --partitions 6
kq topic purge shop.orders --all --dry-run
kq topic purge shop.orders --all --yes
kq topic purge shop.prices --all --compacted --yes # varies
kq consume shop.prices --count
kq broker list # varies
kq topic describe --under-replicated # varies
kq topic alter shop.orders --replication-factor 3 # varies
kq reassign status --watch --interval 100ms # varies
kq broker drain 4 --dry-run # varies
