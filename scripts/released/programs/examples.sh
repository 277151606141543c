# A release's own README job, runbooks and example programs, on the data that it wrote.
unpack "$RELEASE/examples.tar.gz" examples && unpack "$RELEASE/stopped.tar.gz" data
broker localhost:9092 share.coordinator.state.topic.num.partitions=1
kq consume orders --group billing --from-beginning --until-end | sort
kq cluster health
kq offset reset billing --topic orders --to-earliest --execute
kq consume orders --group billing --until-end | wc -l
examples/runbooks/replay.sh billing orders 2023-11-14T22:13:30Z
examples/runbooks/skip-poison-record.sh billing orders:1
kq offset export billing
examples/runbooks/copy-topic.sh orders orders-v2 -p 5
kq consume orders-v2 --until-end -f '%k %d %v\n' | sort
examples/runbooks/resize-topic.sh payments 4 1
examples/runbooks/erase-key.sh prices a # varies
kq consume prices --until-end -f '%k %v\n' | grep '. .'
echo secret | kq user create alice --password-file -
examples/runbooks/rotate-credentials.sh alice password
kq backup create --to backups # varies
with_processes examples/runbooks/restore-drill.sh backups # varies
typescript drive_examples.js
kq_process streams describe examples/enrichment.ts
echo ada@example.com | kq produce emails; kq config set group mailers share.auto.offset.reset=earliest
KAFKA_BOOTSTRAP_SERVERS=localhost:9092 "$DENO" run -qA --cached-only --config "${ROOT}deno.json" examples/queue_worker.ts >sent & eventually sent cat sent; kill $!; wait $!

## cluster
unpack "$RELEASE/examples.tar.gz" examples
cluster localhost:9092 localhost:9192 localhost:9292
kq topic create orders --replica-assignment 1:2 && seq 3 | kq produce orders
examples/runbooks/replace-broker.sh 2 3 --throttle 30MB/s # varies
kq consume orders --until-end
