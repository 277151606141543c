# Kafka's scripts with older flags, and when they fail.
coordinator && cluster_broker 1 localhost:9092 authorizer.class.name=kafka.security.authorizer.AclAuthorizer allow.everyone.if.no.acl.found=true offsets.topic.replication.factor=1
kq kafka-topics.sh --zookeeper localhost:2181 --create --topic orders
kq kafka-topics.sh --zookeeper localhost:2181 --create --topic orders
kq kafka-topics.sh --zookeeper localhost:2181 --describe --topic orders | tail -1
kq kafka-configs.sh --zookeeper localhost:2181 --alter --topic orders --add-config flush.ms=5
eventually flush kq kafka-configs.sh --zookeeper localhost:2181 --describe --topic orders
kq kafka-consumer-groups.sh --reset-offsets --group billing --topic orders --to-earliest --execute
# The console consumer's own group has a random partition, so both partitions must start with two offsets.
for group in a b d; do kq offset reset $group --topic orders --to-earliest --execute; done # varies
kq kafka-console-consumer.sh --topic __consumer_offsets --from-beginning --max-messages 2 --formatter 'kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter' | cut -c 1-18
kq kafka-consumer-groups.sh --describe --group none
kq kafka-consumer-groups.sh --delete --group none # varies
kq kafka-consumer-groups.sh --reset-offsets --group billing --topic missing --to-earliest --execute
kq kafka-consumer-groups.sh --reset-offsets --group billing --topic missing --to-earliest --execute # varies
kq kafka-leader-election.sh --election-type preferred --topic missing --partition 0
kq kafka-leader-election.sh --election-type preferred --topic missing --partition 0 # varies
twice kq kafka-acls.sh --add --deny-principal User:ANONYMOUS --topic hidden --group hidden
echo one | kq kafka-console-producer.sh --topic hidden
kq kafka-console-consumer.sh --topic hidden --timeout-ms 3000
kq kafka-console-consumer.sh --topic hidden --group hidden --timeout-ms 30000
kq kafka-topics.sh --zookeeper localhost:2181 --alter --topic orders --partitions 2
kq kafka-topics.sh --zookeeper localhost:2181 --delete --topic orders
