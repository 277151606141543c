# A nightly backup and its restore.
broker localhost:9092 listeners=PLAINTEXT://localhost:9092,SASL_PLAINTEXT://localhost:9094 sasl.enabled.mechanisms=SCRAM-SHA-512 authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users=User:ANONYMOUS audit.topic.enable=true
kq topic create orders -p 3 && orders | kq produce orders -i ndjson --yes
kq offset seek billing orders 2 --execute
kq backup create --to backups # varies
kq backup list --from backups -o json # varies
kq backup verify --from backups -o json # varies
kq backup create --to backups -o json # varies
kq backup prune --from backups --keep-last 1 --dry-run -o json # varies
kq backup restore --from backups -t orders --rename orders=orders-old --dry-run -o json # varies
kq consume orders --backup backups -o ndjson | sort
kq backup restore --from backups -t orders --rename orders=orders-old --yes # varies
kq consume orders-old --until-end -o ndjson | sort
kq backup prune --from backups --keep-last 1 --yes # varies
broker localhost:9192 log.dirs=restored
kq backup restore --from backups -b localhost:9192 --yes # varies
kq offset export billing -b localhost:9192
kq consume orders --until-end -o ndjson -b localhost:9192 | sort
# The job's user may read every topic but the audit log.
echo secret | kq user create backup --password-file -
kq kafka-acls.sh --bootstrap-server localhost:9092 --add --allow-principal User:backup --operation All --topic '*' --group '*' --transactional-id '*' --cluster
kq kafka-acls.sh --bootstrap-server localhost:9092 --add --deny-principal User:backup --operation Read --topic __kq_audit
printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-512 sasl.username=backup sasl.password=secret >job.properties
kq wait topic __kq_audit --for 2m # varies
kq backup create --to without-audit -b localhost:9094 --command-config job.properties >&2 && kq consume orders --backup without-audit | wc -l
