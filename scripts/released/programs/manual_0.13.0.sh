# The shell examples that the manual of 0.13.0 added.

## one broker
broker localhost:9092
kq kafka-topics.sh --bootstrap-server localhost:9092 --create --topic orders
printf 'ada:=1+1\nada:tea\n' >ada.txt && kq produce orders ada.txt -k : --transactional-id import
echo group.id=export >job.properties
twice kq consume orders --until-end --command-config job.properties --no-commit
twice kq consume orders --until-end --command-config job.properties --commit
kq consume orders --until-end -o csv --escape-formulas | grep -o '.=1+1'

## removal
cluster localhost:9092 localhost:9192 localhost:9292
kq topic create orders --replica-assignment 3 && seq 3 | kq produce orders
kq_process zookeeper-shell.sh localhost:2181 ls /brokers/ids | tail -n 1
kq broker replace 3 2 --throttle 30MB/s # varies
kq broker remove 2 --throttle 30MB/s # varies
kq broker list --all -o json # varies
kq consume orders --until-end
