# kq.js on Deno for arm64, under qemu-user, with clients on x86-64.
# This does not show arm64's weaker memory ordering or larger pages, and kq cannot start itself again (--brokers, kq run).

needs qemu-user libc6-arm64-cross libgcc-s1-arm64-cross kcat openssl curl
built executable
built script
cp "$common/script" kq.js
quietly npm pack "@deno/linux-arm64-glibc@$("$root/scripts/deno" eval 'console.log(Deno.version.deno)')"
tar -xzf deno-*.tgz
# libzstd, without adding an architecture to this machine.
mkdir -p lists/partial
apt_arm64=(apt-get -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o Dir::State::status=/dev/null)
quietly "${apt_arm64[@]}" update
quietly "${apt_arm64[@]}" download libzstd1
dpkg -x libzstd1*.deb zstd
cat >deno <<END
#!/bin/sh
exec qemu-aarch64 -cpu neoverse-n1 -L /usr/aarch64-linux-gnu -E 'LD_LIBRARY_PATH=$work/zstd/usr/lib/aarch64-linux-gnu' '$work/package/deno' "\$@"
END
cat - "$root/scripts/packaging/launch.sh" >kq-arm64 <<END
#!/bin/sh
kq_deno='$work/deno' kq_program='$work/kq.js'
END
chmod +x deno kq-arm64
ln -s "$common/executable" kq
empty_home

plain=127.0.0.1:$port http=127.0.0.1:$((port + 2)) registry=127.0.0.1:$((port + 3))
export KQ_BOOTSTRAP_SERVER=$plain
quietly openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out certificate.pem -subj /CN=localhost -addext subjectAltName=DNS:localhost,IP:127.0.0.1
cat key.pem certificate.pem >keystore.pem
cat >server.properties <<END
log.dirs=$work/data
listeners=PLAINTEXT://$plain,SASL_SSL://127.0.0.1:$((port + 1))
sasl.enabled.mechanisms=SCRAM-SHA-512
ssl.keystore.type=PEM
ssl.keystore.location=$work/keystore.pem
http.listeners=$http
schema.registry.listeners=http://$registry
END
{ seq -f 'record %g with some text that repeats' 10000; head -c 450000 /dev/urandom | base64 -w 0; echo; } >records

start() {
  "$1" broker start server.properties 2>>broker.log &
  broker=$!
  await "the broker" $broker bounded curl -fsS "$http/readyz"
}
client() { bounded kcat -m 300 -b "$plain" -q -X check.crcs=true "$@"; }
# prints_records NAME COMMAND…
prints_records() { expect "$1" "$(cksum <records)" "$("${@:2}" | cksum)"; }
check_topics() {
  for topic in none {,to-}{gzip,snappy,lz4,zstd} tls transaction; do prints_records "$1: topic $topic" client -C -e -t $topic; done
}

start ./kq-arm64
for codec in none gzip snappy lz4 zstd; do quietly client -P -t $codec -z $codec -X enable.idempotence=true <records; done
# The broker recompresses these.
from=zstd
for codec in gzip snappy lz4 zstd; do
  quietly ./kq topic create to-$codec --config compression.type=$codec
  quietly client -P -t to-$codec -z $from -X enable.idempotence=true <records
  from=$codec
done
requires "the broker uses libzstd for arm64" grep aarch64-linux-gnu/libzstd /proc/$broker/maps

quietly ./kq kafka-configs.sh --bootstrap-server "$plain" --alter --entity-type users --entity-name app --add-config 'SCRAM-SHA-512=[password=example]'
tls=(-b "127.0.0.1:$((port + 1))" -X security.protocol=SASL_SSL -X ssl.ca.location=certificate.pem
  -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=app -X sasl.password=example)
# The first handshake may time out while qemu translates the TLS code.
await "a TLS handshake" $broker client "${tls[@]}" -L
quietly client "${tls[@]}" -P -t tls -X enable.idempotence=true <records
prints_records "TLS and SCRAM" client "${tls[@]}" -C -e -t tls
quietly client -P -t transaction -X transactional.id=app <records
prints_records "a consumer group" client -G app -X auto.offset.reset=earliest -e zstd
expect "the schema registry" '{"id":1' "$(bounded curl -sS -u app:example -H content-type:application/json -d '{"schema":"\"string\""}' \
  "$registry/subjects/orders/versions" | sed -E 's/^(\{"id":[0-9]+).*/\1/')"
check_topics arm64

{ kill -9 $broker; wait $broker || :; } 2>/dev/null
start ./kq-arm64
check_topics "after kill -9"
expect "the group's offset survives" zstd,0,10001 "$(./kq offset export app | tail -n 1)"
kill $broker
requires "SIGTERM shuts it down cleanly" wait $broker

start ./kq
check_topics "x86-64 on the same data"
quietly bounded ./kq-arm64 produce from-arm64 -X compression.type=zstd <records
prints_records "kq produce on arm64" client -C -e -t from-arm64
prints_records "kq consume on arm64" bounded ./kq-arm64 consume snappy --from-beginning --until-end
