# npm for Windows installs the package in a project, which uses the command, the library and the test broker.

echo '{ "type": "module", "scripts": { "test": "kq run --topic orders -- kq topic list -o name" } }' >package.json
quietly in_cmd "npm install D:\\packages\\$(basename "$drive"/packages/*.tgz) kafkajs@2.2.4"
expect "an npm script" orders "$(output in_cmd 'npm test --silent')"
prints "kq run finds npm.cmd" '^[0-9]+\.[0-9]+' in_cmd 'node_modules\.bin\kq run -- npm --version'
prints "the exit code" 'exit code 2' output in_cmd 'node_modules\.bin\kq topic list --unknown'
expect "the environment of kq run" "" "$(output in_cmd 'node_modules\.bin\kq run -- cmd /c set' | grep -E '^(DENO_V8|KQ_CALLER|exit code)')"
cp "$root"/examples/testing/{node.test.mjs,deno.test.ts} "$root"/scripts/packaging/{example.ts,tls_example.mjs} .
succeeds "the test broker in Node" in_cmd 'node --test node.test.mjs'
succeeds "the test broker in Deno" deno test --quiet --no-check -A deno.test.ts
expect "TLS in Node" "0, 1, untrusted" "$(output in_cmd 'node tls_example.mjs')"

start_server broker win node 'node_modules\kq\scripts\packaging\kq' broker start --override offsets.topic.num.partitions=1
expect "the library in Node" "created, TOPIC_ALREADY_EXISTS, 0, 1, two apples, a pear, two apples, a pear" \
  "$(output in_cmd 'node --no-warnings --experimental-strip-types example.ts 127.0.0.1:9092 node')"
expect "Ctrl-C through the launcher" 130 "$(ctrl_c broker)"
succeeds "a clean shutdown" test -e kq-data/.kafka_cleanshutdown
