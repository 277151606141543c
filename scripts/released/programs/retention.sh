# Unattended jobs that delete records by a shorter retention.
broker localhost:9092
for topic in a b; do orders | kq produce $topic -i ndjson --yes; done
kq config set topic a retention.ms=1000 --yes # varies
echo 'topics: [{name: b, config: {retention.ms: 86400000}}]' >topics.yaml; kq apply topics.yaml --yes # varies
kq topic alter b --partitions 1 --config retention.bytes=5000000 # varies
kq config get topic b | grep -o 'retention.bytes *[0-9]*'
for topic in a b; do kq config get topic $topic | grep -o 'retention.ms *[0-9]*'; done
