# Flags that an action does not use, and the metadata of offsets.
coordinator && cluster_broker 1 localhost:9092 authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users=User:ANONYMOUS offsets.topic.replication.factor=1 offsets.topic.num.partitions=1
kq topic create a b c d -o name
printf 'topic,partition,offset,metadata-base64\na,0,0,bm90ZQ==\n' | kq offset import - g --execute
kq offset export g
kq offset copy --from g --to copied --execute
kq offset list copied -o csv
echo a,0,0 | kq offset import - g --execute
kq offset list g -o csv
kq kafka-topics.sh --alter --topic b --partitions 2 --replication-factor 1
kq kafka-topics.sh --create --topic e --partitions 2 --replica-assignment 1,1
kq kafka-acls.sh --add --allow-principal User:a --producer --operation Write --topic a --force
kq kafka-consumer-groups.sh --delete --group copied --execute
kq kafka-topics.sh --list --topic a --under-replicated-partitions
kq kafka-topics.sh --alter --topic c --partitions 3 --replication-factor 3
kq kafka-topics.sh --delete --topic d --partitions 1
kq kafka-acls.sh --remove --topic a --operation Read --force
kq kafka-acls.sh --add --allow-principal User:a --topic a --idempotent
echo a,0,0 | kq streams reset g --from-file - --input-topics b --execute
kq kafka-consumer-groups.sh --delete --group g --topic b

## kept
broker localhost:9092
kq topic create a b -o name
kq kafka-topics.sh --alter --topic b --partitions 2 --replication-factor -1
echo a,0,0 | kq streams reset g --from-file - --input-topics a,b --execute
printf 'topic,partition,offset,metadata-base64\na,0,0,bm90ZQ==\n' | kq streams reset g --from-file - --execute
kq offset list g -o csv

## corrected
broker localhost:9092
kq topic create a b -o name && echo one | kq produce a
printf 'topic,partition,offset,metadata-base64\na,0,0,bm90ZQ==\n' | kq offset import - g --execute
kq offset reset g --all-topics --to-current --execute && kq offset list g -o csv
kq kafka-consumer-groups.sh --delete --group g --dry-run
kq kafka-leader-election.sh --election-type preferred --all-topic-partitions --partition 0
kq kafka-topics.sh --create --topic c --partitions 3 --replica-assignment 1
kq kafka-configs.sh --describe --topic a --add-config flush.ms=1
kq kafka-configs.sh --alter --topic a --add-config flush.ms=1 --delete-config flush.ms
kq kafka-configs.sh --alter --entity-type topics --entity-name a --entity-name b --add-config flush.ms=1
kq kafka-configs.sh --alter --user u --add-config producer_byte_rate=100000 && kq kafka-configs.sh --describe --entity-type users --user u
touch data/a-0/.DS_Store && kq log verify data/a-0 # varies
