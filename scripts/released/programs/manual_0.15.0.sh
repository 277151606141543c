# The shell examples that the manual of 0.15.0 added.

## copy
broker localhost:9092 log.retention.ms=-1
kq topic create orders --partitions 2 && orders | kq produce orders -i ndjson
kq topic copy orders orders-test
kq topic copy orders orders-eu --where 'value.region == "eu"' --dry-run
kq topic copy orders:0 orders-eu --from-offset 2 --where 'value.region == "eu"' -o json
kq consume orders-eu --until-end -f '%p %o %d %k %v\n'

## tunnel
broker localhost:9092 advertised.listeners=PLAINTEXT://localhost:9192
kq topic create orders --connect-to localhost:9192=localhost:9092
echo pear | kq produce orders --connect-to localhost:9192=localhost:9092
kq consume orders --until-end -X connect.to=localhost:9192=localhost:9092

## redrive
broker localhost:9092
kq topic create orders orders-dlt && echo pear | kq produce orders
echo pear | kq produce orders-dlt -H __streams.errors.topic=orders -H __streams.errors.partition=0 -H __streams.errors.offset=0
kq queue redrive orders-dlt --source orders
printf 'plum\nfig\n' | kq produce orders-dlt
kq queue redrive orders-dlt --to orders
kq queue redrive orders-dlt:0 --offset 2 --to orders
kq queue redrive orders-dlt --to orders --any-record -o json
kq consume orders --until-end -f '%v %h{%k=%v;}\n'
