# A failover script. The source has a quota, which the mirror is not set to copy.
broker localhost:9092
broker localhost:9192 log.dirs=target
seq 10 | kq produce orders
kq consume orders -g billing -n 4
kq quota set --client-defaults produce=10MB/s
kq mirror start --from localhost:9092 --to localhost:9192
eventually 10 kq consume orders --until-end -b localhost:9192
eventually orders,0,4 kq offset export billing -b localhost:9192
eventually orders kq offset export billing -b localhost:9192
kq mirror check --from localhost:9092 --to localhost:9192 # varies
kq mirror promote --from localhost:9092 --to localhost:9192 --yes # varies
echo 11 | kq produce orders -b localhost:9192
kq consume orders -g billing --until-end -b localhost:9192
kq quota list -b localhost:9192 -o json

## source down
background source broker start $BROKER_FLAGS --override listeners=PLAINTEXT://localhost:9092 --override log.dirs=source; kq wait cluster --for 2m >&2
broker localhost:9192 log.dirs=target
for topic in orders refunds; do seq 10 | kq produce $topic; done
kq consume orders -g billing -n 4
background mirror mirror start --from localhost:9092 --to localhost:9192
for topic in orders refunds; do eventually 10 kq consume $topic --until-end -b localhost:9192; done
eventually orders,0,4 kq offset export billing -b localhost:9192
eventually orders kq offset export billing -b localhost:9192
stop mirror; stop source
kq mirror promote --from localhost:9092 --to localhost:9192 -t orders --timeout 3s --yes # varies
kq consume orders -g billing --until-end -b localhost:9192
kq mirror promote --from localhost:9092 --to localhost:9192 -t refunds --timeout 3s --force # varies
echo 11 | kq produce refunds -b localhost:9192

## stopped mirror
broker localhost:9092
broker localhost:9192 log.dirs=target
seq 10 | kq produce orders
background mirror mirror start --from localhost:9092 --to localhost:9192
eventually 10 kq consume orders --until-end -b localhost:9192
stop mirror; kq topic create scratch
kq mirror promote --from localhost:9092 --to localhost:9192 --yes # varies
echo 11 | kq produce orders -b localhost:9192

## failback
broker localhost:9092
broker localhost:9192 log.dirs=target
seq 10 | kq produce orders
kq mirror start --from localhost:9092 --to localhost:9192
eventually 10 kq consume orders --until-end -b localhost:9192
kq mirror promote --from localhost:9092 --to localhost:9192 --yes # varies
echo 11 | kq produce orders -b localhost:9192
kq consume orders -g billing -n 8 -b localhost:9192
kq mirror return --from localhost:9092 --to localhost:9192 --force # varies
kq consume orders -g billing --until-end

## hidden groups
broker localhost:9092 authorizer.class.name=kafka.security.authorizer.AclAuthorizer allow.everyone.if.no.acl.found=true
broker localhost:9192 log.dirs=target
seq 10 | kq produce orders
kq consume orders -g billing -n 4
kq acl add User:billing read --group '*' # varies
kq mirror start --from localhost:9092 --to localhost:9192
eventually 10 kq consume orders --until-end -b localhost:9192
kq mirror check --from localhost:9092 --to localhost:9192 # varies
