# Administration commands, as scripts use them.
broker localhost:9092 authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users=User:ANONYMOUS
kq topic create orders -p 3
kq topic create prices -p 2 -c cleanup.policy=compact
kq topic create test-1 test-2 __scratch-1 emails
orders | kq produce orders -i ndjson --yes
orders | kq produce prices -i ndjson
seq 5 | kq produce transfers --transactional-id billing-7
echo '"long"' >long.avsc; seq 3 | kq produce avro --schema long.avsc
kq consume orders -g billing --until-end | sort
kq consume transfers -g ledger --until-end
kq offset seek partial orders:0 latest --execute
kq offset seek behind orders 1 --execute
echo secret | kq user create alice --password-file -
kq acl add alice write --topic orders
kq quota set --user alice produce=10MB/s
kq export >cluster.yaml
kq broker list | sed -n 1p | tr -s " "
kq broker list -o csv | sed -n 1p
kq schema list
kq schema list -o json
kq topic list
kq topic list -o json
kq topic describe orders
kq topic describe orders -o json
kq group list
kq group list -o json
kq group describe billing
kq group describe billing -o json
kq group describe ledger
kq group describe ledger -o json
kq group describe partial # varies
kq group describe partial -o json # varies
kq group describe behind # varies
kq group describe behind -o json # varies
kq group describe billing behind --state # varies
kq group describe billing behind --state -o json # varies
kq offset list partial
kq offset list partial -o json
kq offset reset billing --topic orders --to-earliest
kq offset reset billing --topic orders --to-earliest -o json
kq txn list # varies
kq txn list -o json # varies
kq txn describe billing-7 # varies
kq txn describe billing-7 -o json # varies
kq user list
kq user list -o json
kq config get topic prices
kq config get topic prices -o json
kq config set topic test-1 retention.ms=3600000
kq config set topic test-1 retention.ms=3600000 -o json
kq compact status # varies
kq compact status -o json # varies
kq log dirs orders # varies
kq log dirs orders -o json # varies
kq cluster info # varies
kq cluster info -o json # varies
kq cluster health
kq cluster health -o json
kq cluster restart-order
kq cluster restart-order -o json
kq cluster verify # varies
kq cluster verify -o json # varies
kq reassign status
kq reassign status -o json
kq acl list
kq acl list -o json
kq quota list
kq quota list -o json
kq apply cluster.yaml --prune --dry-run
kq apply cluster.yaml --prune --dry-run -o json
kq broker reload
kq broker reload -o json
kq topic delete -r 'test-.*' --dry-run
kq topic delete -r 'test-.*' --dry-run -o json
kq topic purge orders:0,2 --all --dry-run
kq topic purge orders:0,2 --all --dry-run -o json
kq group delete billing --dry-run
kq group delete billing --dry-run -o json
kq offset delete billing --topic orders --dry-run
kq offset delete billing --topic orders --dry-run -o json
kq topic alter prices --partitions 4 --dry-run
kq topic alter prices --partitions 4 --dry-run -o json
kq schema get avro-value -o json
kq export
kq group list -o csv
kq group describe behind -o csv # varies
kq topic list -o csv
kq topic delete -r 'test-.*' --dry-run -o name
kq topic delete test-1 --dry-run -o csv
kq wait group partial --lag 0 --for 1s
kq offset export --all-groups
kq reassign plan --topics orders --brokers $(kq broker list -o name) | tee plan.json
kq kafka-topics.sh --bootstrap-server localhost:9092 --describe --topic orders
kq kafka-consumer-groups.sh --bootstrap-server localhost:9092 --describe --group partial
kq kafka-get-offsets.sh --bootstrap-server localhost:9092 --topic orders
kq config set topic test-2 retention.ms=100 --yes
kq config set topic test-2 retention.ms=0
kq topic alter test-2 --config retention.ms=1
kq topic create short -c retention.ms=500
kq kafka-configs.sh --bootstrap-server localhost:9092 --alter --entity-type topics --entity-name test-2 --add-config retention.ms=10
kq topic alter prices --partitions 4 --yes
kq topic purge prices --all --yes
kq compact prices # varies
kq topic alter -r '__scratch-.*' --config retention.ms=5000
kq topic delete -r '__scratch-.*' --yes
kq topic delete -r 'test-.*' --yes
kq topic undelete test-1
kq topic delete test-2 --purge --yes -o json
kq group delete ledger --yes
kq offset delete behind --topic orders --yes
kq topic purge orders:0 --all --yes
kq certs create certs --client alice --cluster; find certs | sort # varies
kq offset reset billing --topic orders --shift-by -2 --execute
kq offset export billing >saved.csv; kq offset import saved.csv copy --execute
kq acl add bob read --topic orders --group billing -o json
kq acl remove alice write --topic orders --yes
kq quota set --user alice consume=1MB/s -o json
kq config set broker 1 log.cleaner.threads=2
kq config set topic emails cleanup.policy=compact
# The cluster's state afterwards.
kq topic delete __scratch-1 --yes >&2; kq export
kq topic list -o name | grep -v __scratch
kq offset export --all-groups # afterwards
kq consume orders --until-end -f '%p %o %k\n' | sort
