# Queries, and the tables of a SQL server.
broker localhost:9092
orders | kq produce orders -i ndjson --yes
kq sql "select region, count(*) as n, round(sum(amount)) as total from orders group by region order by 1" --until-end -o csv
kq sql "select id, cast(round(amount) as string) as s, round(amount) % 2 as m from orders order by id limit 3" --until-end -o ndjson
kq sql "select from_unixtime(round(amount * 1000)) as t from orders order by id limit 2" --until-end -o csv
kq sql "select id, round(amount * 10) / 10 as tenths from orders order by id limit 3" --until-end -o csv
kq sql "select region, count(*) as n, max(amount) as top from orders group by region order by 1" --until-end -o json
kq sql "select region, windowstart, count(*) as n from orders window tumbling (size 10 seconds) group by region" --until-end -o csv | sort
kq sql "select * from orders where amount > 60" --until-end
now=$(date +%s); for day in $(seq 29 -1 0); do echo "{\"shop\":\"a\",\"day\":$day,\"ms\":$((now - day * 86400))000}"; done | kq produce sales
kq sql server --listen localhost:8088 -c auto.offset.reset=earliest
kq sql "create stream sales (shop string, day int, ms bigint) with (kafka_topic='sales', value_format='json', timestamp='ms')" http://localhost:8088
kq sql "create table daily as select shop, min(day) as ago from sales window tumbling (size 1 day) group by shop" http://localhost:8088
kq sql "create table totals as select shop, count(*) as n from sales group by shop" http://localhost:8088
eventually ':0}' kq sql "select ago from daily" http://localhost:8088 -o ndjson | wc -l
eventually 30 kq sql "select * from totals where shop = 'a'" http://localhost:8088 -o ndjson
kq consume TOTALS --until-end -f '%k %v\n' | tail -1
