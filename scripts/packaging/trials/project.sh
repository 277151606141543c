# examples/order-enrichment outside the checkout, with a real PostgreSQL: its tests, then the application
# on Node and through the kq of the npm package.

needs postgresql
packed
cp -R "$root/examples/order-enrichment" "$work/project"
cd "$work/project"
quietly npm install --no-audit --prefer-offline "$package"
succeeds "the project's tests" npm test

# A file whose result depends on tsconfig.json, and a logger with a worker thread.
quietly npm install --no-audit --prefer-offline pino@10.4.0
mkdir legacy
# kq compiles such a file with the API that TypeScript has up to version 6.
quietly npm install --no-audit --prefer-offline --prefix legacy typescript@6.0.3
echo '{ "compilerOptions": { "target": "es2020", "experimentalDecorators": true } }' >legacy/tsconfig.json
cat >legacy/app.ts <<'END'
import { once } from "node:events";
import { streamsBuilder } from "kq";
import pino from "pino";
const marked: string[] = [];
const mark = (_target: object, name: string) => void marked.push(name);
class Rejected extends Error {
  message!: string;
  @mark retry(): void {}
}
const transport = pino.transport({ target: "pino/file", options: { sync: true } });
await once(transport, "ready");
pino(transport).info(`${new Rejected("kept").message} ${marked}`);
transport.flushSync();
export default streamsBuilder();
END
expect "tsconfig.json and a worker thread" "kept retry" "$(node_modules/.bin/kq streams describe legacy/app.ts | grep -o 'kept retry')"

PATH=$work/project/node_modules/.bin:$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
export PGHOST=127.0.0.1 PGPORT="$(a_port)" PGUSER=shop PGDATABASE=postgres PGDATA="$work/postgres" XDG_CONFIG_HOME="$work"
# PostgreSQL does not run as root.
as_user=
[ "$(id -u)" != 0 ] || as_user="unshare --map-user=65534"
quietly $as_user initdb -U shop -A trust --no-sync
trap '$as_user pg_ctl stop -s -m immediate || :; rm -rf "$work"' EXIT
quietly $as_user pg_ctl start -l "$work/postgres.log" -o "-c listen_addresses=127.0.0.1 -c unix_socket_directories="
quietly psql -v ON_ERROR_STOP=1 -f schema.sql

# Runs the application in its arguments until a bad record stops it.
cat >"$work/session" <<'END'
set -e
kq topic create orders enriched-orders
echo '{"id":7,"customerId":1}' | kq produce orders
timeout 180 "$@" &
timeout 120 kq consume enriched-orders --from-beginning -n 1
echo 'not JSON' | kq produce orders
wait $! || echo "exit code $?"
END
for start in "node dist/src/main.js" "kq streams run src/app.ts"; do
  quietly kq run -- sh "$work/session" $start
  for wanted in '"customer":{"name":"Example Books","country":"NO"}' 'orders-0, offset 1' 'exit code 1$'; do
    expect "$start prints $wanted" "" "$(grep -q "$wanted" "$work/log" || cat "$work/log")"
  done
done
