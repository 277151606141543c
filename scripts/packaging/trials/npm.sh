# The packed file is installed for all users and passes the smoke test; then a program that imports
# "kq" is checked by TypeScript, and runs in Node and in Deno.

# What a user gets is the last commit. Packing is the developer's work, and uses the developer's cache.
packed

mkdir "$work/program"
empty_home
check_global_install "$package"

cd "$work/program"
echo '{ "name": "program", "private": true, "type": "module" }' >package.json
quietly npm install "$package" typescript@7.1.2 @types/node@26.6.13
cp "$root/scripts/packaging/example.ts" "$root/scripts/packaging/streams_example.ts" .
quietly node_modules/.bin/tsc --strict --module nodenext --target es2025 --types node --outDir compiled ./*.ts

port=$(a_port)
node_modules/.bin/kq broker start --override "listeners=PLAINTEXT://127.0.0.1:$port" --override "log.dirs=$work/data" \
  --override group.initial.rebalance.delay.ms=0 2>"$work/broker.log" &
broker=$!
await_broker node_modules/.bin/kq cluster info -b "127.0.0.1:$port"
wanted="created, TOPIC_ALREADY_EXISTS, 0, 1, two apples, a pear, two apples, a pear"
expect "the library in Node" "$wanted" "$(output node compiled/example.js "127.0.0.1:$port" node 2>&1)"
deno=$(ls node_modules/@deno/*/deno)
expect "the library in Deno" "$wanted" "$(output "$deno" run --quiet --check -A example.ts "127.0.0.1:$port" deno 2>&1)"
expect "streams in Node" "be: 4, from the disk" "$(output node compiled/streams_example.js "127.0.0.1:$port" in-node state 2>&1)"
expect "streams in Deno" "be: 4, from the disk" "$(output "$deno" run --quiet -A streams_example.ts "127.0.0.1:$port" in-deno state 2>&1)"

# The examples of docs/develop/use-in-tests.md, as a user runs them.
quietly npm install kafkajs@2.2.4 vitest@5.1.2
cp "$root"/examples/testing/*.test.* .
succeeds "node:test" node --test node.test.mjs
succeeds Vitest node_modules/.bin/vitest run vitest.test.mjs
succeeds "deno test" "$deno" test --quiet -A deno.test.ts
cp "$root/scripts/packaging/tls_example.mjs" .
expect "TLS in Node" "0, 1, untrusted" "$(output node tls_example.mjs 2>&1)"
cp "$root/scripts/packaging/restricted_example.mjs" .
expect "TLS in Deno with few permissions" 0 "$(output "$deno" run --quiet --no-prompt -A restricted_example.mjs 2>&1)"
expect "kq run" orders "$(output node_modules/.bin/kq run --topic orders -- node_modules/.bin/kq topic list -o name)"
