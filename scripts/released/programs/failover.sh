# A failover script. The source has a quota, which the mirror is not set to copy.
broker localhost:9092
broker localhost:9192 log.dirs=target
seq 10 | kq produce orders
kq consume orders -g billing -n 4
kq quota set --client-defaults produce=10MB/s
kq mirror start --from localhost:9092 --to localhost:9192
eventually 10 kq consume orders --until-end -b localhost:9192
eventually orders kq offset export billing -b localhost:9192
kq mirror check --from localhost:9092 --to localhost:9192 # varies
kq mirror promote --from localhost:9092 --to localhost:9192 --yes # varies
echo 11 | kq produce orders -b localhost:9192
kq consume orders -g billing --until-end -b localhost:9192
kq quota list -b localhost:9192 -o json
