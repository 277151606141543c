# The shell examples that the manual of 0.14.0 added.

## one broker
kq broker start $BROKER_FLAGS --data "$PWD/data" listeners=PLAINTEXT://localhost:9092 >&2
kq topic create orders && echo pear | kq produce orders
kq consume orders --group billing --from-beginning --until-end
kq topic create photos --config max.message.bytes=1000; seq -s , 1000 | kq produce photos -X client.id=uploader -X compression.type=none
kq cluster events --since 1h --client uploader -o name
kq cluster events --client uploader -o json # varies
kq cluster events --group billing # varies
kq cluster events --since 2h --kind cluster,partitions # varies
kq cluster events --since 2020-12-17T02:55 --until 2020-12-17T03:10
kq cluster events --topic photos -o csv | sed -n 1p
background events cluster events --client uploader --follow && eventually photos cat events.log && stop events # varies
kq broker history --since 10m # varies
kq broker history -o csv | sed -n 1p
kq kafka-consumer-groups.sh --bootstrap-server localhost:9092 --delete --group billing --topic orders
printf 'topic,partition,offset,metadata-base64\norders,0,1,bm90ZQ==\n' | kq offset import - words --execute
kq offset export words --with-metadata | tee offsets.csv
kq offset import offsets.csv restored --execute
kq offset export --all-groups --with-metadata
kq kafka-producer-perf-test.sh --topic orders --num-records 3 --throughput -1 --payload-monotonic --print-metrics # varies
kq kafka-consumer-perf-test.sh --topic orders --num-records 4 --group perf --timeout 60000 | cut -d , -f 5
kq consume orders --until-end

## reversed removal
cluster localhost:9092 localhost:9192
kq topic create orders --replica-assignment 1,2 && seq 3 | kq produce orders
kq reassign plan orders --brokers 1
kq broker remove 2 --yes # varies
kq broker add 2 # varies
kq wait cluster --brokers 2 --healthy --ensemble --for 2m # varies
kq consume orders --until-end | sort
