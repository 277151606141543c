# The shell examples that the manual of 2.0.0 added.

## load and export
broker localhost:9092
printf '%s\n' id,customer,sku,amount 1,ada,007,20.5 2,bob,112,75 3,ada,112,31 >orders.csv
kq produce orders orders.csv -i csv --key-field customer
kq consume orders --until-end -f '%k %v\n'
kq consume orders --group lake --output-dir lake -o parquet --until-end
ls lake
tr , ';' <orders.csv | gzip >orders.csv.gz; kq produce orders orders.csv.gz -i csv --key-field id
kq consume orders --group lake --output-dir lake -o parquet --until-end
ls lake
kq consume orders --group lines --output-dir lines --until-end -o text
cat lines/*
kq consume orders --group loader --until-end -- false
kq consume orders --group loader --until-end -- sh -c 'cat >>loaded'
cat loaded
kq offset export loader

## erase
broker localhost:9092
kq topic create customers orders
printf 'ada:secret\nbob:kept\n' | kq produce customers -k :
kq topic erase customers --key ada
kq topic erase customers --key ada --yes -o json
kq consume customers --until-end -f '%o %k %v\n'
printf '{"customer_id":%d}\n' 41 42 43 44 | kq produce orders
kq topic erase orders --where 'value.customer_id == 42' --dry-run -o json
kq topic erase orders:0 --from-offset 2 --to-offset 3 --yes -o json
kq consume orders --until-end -f '%o %v\n'

## previews
broker localhost:9092
seq 3 | kq produce orders
kq topic purge orders --all --dry-run --preview-file preview.json >&2
echo 4 | kq produce orders
kq topic purge orders --all --yes --expect "$("$DENO" eval 'console.log(JSON.parse(Deno.readTextFileSync("preview.json")).expect)')" >&2
kq consume orders --until-end

## safe defaults
broker localhost:9092
kq topic create payments history notes --config retention.ms=7d
kq topic alter payments --config write.caching=true >&2
kq topic alter payments --delete-config write.caching >&2
echo '{"timestamp": 1000000000000, "value": "old"}' | kq produce history -i ndjson
echo '{"timestamp": 1000000000000, "value": "old"}' | kq produce history -i ndjson --yes
echo '{"type":"record","name":"Note","fields":[{"name":"id","type":"int"}]}' >note.avsc; kq schema register notes-value note.avsc >&2
echo '{"id":1}' | kq produce notes
echo '{"id":2}' | kq produce notes --encode value
echo '{"id":3}' | kq produce notes --encode none
kq consume notes --until-end -f '%o %S\n'
