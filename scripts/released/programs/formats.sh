# The bytes that produce reads and consume prints.
broker localhost:9092
typescript write_inputs.js
kq topic create emails; orders | kq produce orders -i ndjson --yes
kq produce odd -i ndjson escaped.ndjson -z lz4 --yes
kq produce bytes -f '%V{big32}%v' sized.bin
kq produce docs docs.json -z zstd
kq produce avro --schema doc.avsc docs.json
kq produce proto --schema doc.proto docs.json && kq consume proto --until-end --decode value
kq topic create keyed -p 13 && kq produce keyed -k :: lf.txt && kq consume keyed --until-end -f '%p %o %k\n' | sort
{ cat lf.txt; echo no key; } | put -k :: --transactional-id b --commit-every 701
put lf.txt
put -k :: lf.txt -z zstd
put -k :: -Z crlf.txt -z gzip
put --exact crlf.txt -z snappy
cat crlf.txt | put -k :: -H a=b -H a=c -z lz4
put cr.txt
put -k :: utf16.txt
put -k : latin1.txt
put -k :: edges.txt
cat edges.txt | put --key K
put blank.txt
put -Z blank.txt
echo middle | put crlf.txt - latin1.txt crlf.txt
printf 'a\tb\tc\n\tv\nk\t\n\t\n' | put -k '\t'
printf 'a b\n \n  \nc d\n' | put -k ' '
printf 'a→b\n' | put -k →
printf 'a:1\n\nb:2\n' | put -k :
printf 'a:1\nb\nc:3\n' | put -k :
put -Z --key gone
put -f '%k::%v\n' crlf.txt
put -f '%v::' lf.txt
put -f '%V{big32}%v' sized.bin
head -c 1000 sized.bin | put -f '%V{big32}%v'
put -f '%v{hex}\n' hex.txt
put -f '%v' cr.txt latin1.txt
put -i ndjson escaped.ndjson
put -i ndjson plain.ndjson -H x=y -Z
put -i ndjson plain.ndjson --key K
kq consume bytes --until-end -o ndjson | put -i ndjson
printf '%s\n' '{"value":"a","value":"b"}' ' { "value" : "\/\u00E9\ud83d\ude00" } ' '' '{"value":"x","timestamp":1.7e12,"partition":0.0}' '{"v\u0061lue":"e"}' | put -i ndjson
printf '%s\n' '{"value":"cut \ud83d"}' '{"value":"\ude00\ud83dx"}' | put -i ndjson
printf '%s\n' '{"key":7,"value":{"id":12345678901234567890, "a":[1.0]}}' | put -i ndjson
printf '%s\n' '{"value":"a","headers":{"h":"1"}}' '{"value":"a","headers":null,"partition":null,"timestamp":null}' | put -i ndjson
printf '{"value":"caf\xe9"}\n' | put -i ndjson
printf '{"value":"a\tb"}\n' | put -i ndjson
printf '{"value":"a"}{"value":"b"}\n' | put -i ndjson
printf '{"value":"a","extra":1}\n' | put -i ndjson
printf '{"key":"a"}\n' | put -i ndjson
put --schema doc.avsc docs.json
put lf.txt --acks 1
put lf.txt -X buffer.memory=100000
put lf.txt -X max.request.size=20000
put latin1.txt -X batch.size=0
kq produce orders -k :: lf.txt --dry-run
kq consume odd --until-end
kq consume odd --until-end -o ndjson
kq consume odd --until-end -o json | cksum
kq consume odd -n 900 -o yaml
kq consume odd --until-end -o csv
kq consume odd -n 20 -o table
kq consume odd -n 20 -o wide
kq consume odd --until-end -o name
kq consume odd --until-end -f '%t %p %o %e %d %d{strftime[%F %T]} %K %V{big32} %k{hex} %v{base64} %v{json} %h{%k=%v{json} %V;}%%\t\n'
kq consume odd --until-end -o parquet --output-to odd.parquet && kq sql "select * from 'odd.parquet'" -o ndjson
kq consume bytes --until-end -o ndjson | sed -E 's/"timestamp":[0-9]+//'
kq consume bytes --until-end -f '%v{json}\n'
kq consume odd -s 501 -e 505 -f '%o\n'
kq consume odd -s -3 -n 2 -f '%o\n'
kq consume odd -n 0
kq consume emails --until-end -o json
kq consume emails --until-end -o csv
for w in école STRASSE İ i οδος K '"q"' 😀; do kq consume odd --until-end --grep $w -f '%o\n' | cksum; done
kq consume docs --until-end --where 'value.id == 9007199254740993 and value.a[3] == 3' -f '%o\n'
kq consume docs --until-end --where 'value.o == "Zoë" or not value.s contains "/"' -f '%o\n'
kq consume docs --until-end --where 'value.o == null' -n 5 --max-scanned 8 -f '%o\n'
kq consume odd --until-end --where 'header.a == "" or key > "x"' -f '%o\n'
kq consume avro --until-end --decode value -o ndjson | sed -E 's/"timestamp":[0-9]+//'
kq consume bytes --until-end --decode auto
kq consume docs --until-end --decode value
for i in 1 2; do kq consume odd -g steps -n 77 -f '%o\n'; kq offset export steps; done
kq kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic odd --from-beginning --max-messages 900 --property print.key=true --property print.headers=true --property print.timestamp=true
echo 'name::{ "a": "b::c"}' | put -k ::
kq consume bytes -s 299 -n 1 -f %v | wc -c
printf '1a\nb\n|2c\n|' | put -f '%v|'
kq consume orders -s @2023-11-14T22:13:45Z --until-end | sort
