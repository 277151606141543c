# The shell examples that the manual of 1.0.0 added.

## time order
broker localhost:9092
kq topic create orders --partitions 3
for n in 1 2 3 4 5 6; do echo "{\"key\":\"k$n\",\"value\":\"v$n\",\"partition\":$((n % 3)),\"timestamp\":$(($(date +%s) * 1000 - (7 - n) * 3600000))}"; done | kq produce orders -i ndjson
kq consume orders --by-time -f '%p %o %v\n'
kq consume orders --by-time -n 2
kq consume orders --by-time --resume orders:0:0,1:1,2:1
kq consume orders --since 150m --by-time
kq consume orders --since 270m --until 90m --by-time
kq topic copy orders orders-v2 --repartition --partitions 1 --partitioner murmur2_random
kq consume orders-v2 --until-end

## decoding
broker localhost:9092
kq topic create word-counts notes
echo '{"key":"tea","value":{"base64":"AAAAAAAAACo="}}' | kq produce word-counts -i ndjson
kq consume word-counts --value-type long --until-end -f '%k %v\n'
kq consume word-counts --group counter --from-beginning --until-end > /dev/null
kq consume __consumer_offsets --decode both --until-end -f '%k\n' | sort -u
printf '%s\n' '{"name":"J\u00fcrgen"}' | kq produce notes
kq consume notes --grep Jürgen --until-end

## spellings
broker localhost:9092
kq topic create orders
printf 'a:1\nb:2\n' | kq produce -t orders -K :
kq topic ls
kq topic consume orders --until-end
kq consume -t orders --until-end -f '%k %s %S\n'
kq consume --topic orders --from-beginning --max-messages 2 --property print.key=true
