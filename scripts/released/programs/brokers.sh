# Starts, reloads and reassignments of a running site.

## strict OAuth without an issuer
echo '{"keys": []}' >jwks.json
broker localhost:9092 listeners=PLAINTEXT://localhost:9092,SASL_PLAINTEXT://localhost:9094 security.strict=true sasl.enabled.mechanisms=OAUTHBEARER sasl.oauthbearer.jwks.endpoint.url=file://$PWD/jwks.json sasl.oauthbearer.expected.audience=kafka

## new CA
for ca in old new; do kq certs create $ca --host 127.0.0.1 --client admin >&2; done; cp -r old node-1; cp -r old node-2
coordinator && tls_broker 1 localhost:9092 && tls_broker 2 localhost:9192
kq wait cluster --brokers 2 --for 2m --command-config old/admin.properties # varies
cp new/* node-1; kq broker reload --dry-run --command-config old/admin.properties # varies
kq certs create other --host 127.0.0.1 >&2; cp other/* node-2; kq broker reload --dry-run --command-config old/admin.properties # varies
cp new/* node-2; kq broker reload --command-config old/admin.properties
kq topic create orders -r 2 --command-config new/admin.properties && echo a | kq produce orders --command-config new/admin.properties

## standing throttle
cluster localhost:9092 localhost:9192
kq topic create bulk --replica-assignment 1:2 -c 'leader.replication.throttled.replicas=*'
kq topic create orders --replica-assignment 1
kq config set broker 1 leader.replication.throttled.rate=1000000
echo '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2]}]}' >plan.json
kq reassign execute plan.json --throttle 50MB/s # varies
kq reassign verify plan.json
eventually ,1000000, kq config get broker 1 leader.replication.throttled.rate -o csv
