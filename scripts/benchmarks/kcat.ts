// kq produce and kq consume beside kcat, on a million keyed JSON lines in 12 partitions; then
// the options that kcat lacks. Times are those of the whole command. The two kcats copy only
// keys and values. Both producers are idempotent and choose their own batch sizes.
//
// usage: scripts/bench kcat [KQ]
// KQ_BENCH_ROWS=PATTERN runs only the loads whose name matches.
// short: KQ_BENCH_QUICK=1 scripts/bench kcat

import { debianTool } from "../harness/install/install.ts";
import {
  IS_QUICK,
  KCAT_READ_FLAGS,
  shellBench,
  TURNS,
  writeOrders,
} from "./loads/shell_bench.ts";
import { mediansOf, printTable, type Row } from "./report/table.ts";

const COUNT = IS_QUICK ? 10_000 : 1_000_000;
const SELECTED = new RegExp(
  Deno.env.get("KQ_BENCH_ROWS")?.replace(/^all$/, "") ?? "",
);

const kcat = `${await debianTool("kcat")} -q -b $KQ_BOOTSTRAP_SERVER`;
const read = `${kcat} -C -t read -e ${KCAT_READ_FLAGS}`;
const write = `${kcat} -P -t written -X enable.idempotence=true`;
const consume = "$KQ consume read --until-end", produce = "$KQ produce written";
const server = "--bootstrap-server $KQ_BOOTSTRAP_SERVER";
const avro = "--schema $WORK/order.avsc";

// The result is the number of lines printed, or the topic that gets all records.
// deno-fmt-ignore
const LOADS: readonly [name: string, result: number | string, kq: string, kcat?: string, ratioMax?: number][] = [
  ["produce", "written", `${produce} $WORK/in`, `${write} -l $WORK/in`],
  ["produce with keys", "written", `${produce} -k '|' $WORK/in`, `${write} -K '|' -l $WORK/in`],
  ["produce with keys, zstd", "written", `${produce} -k '|' -z zstd $WORK/in`, `${write} -K '|' -z zstd -l $WORK/in`],
  ["produce from a pipe", "written", `cat $WORK/in | ${produce}`, `cat $WORK/in | ${write}`],
  ["produce from a pipe with keys", "written", `cat $WORK/in | ${produce} -k '|'`, `cat $WORK/in | ${write} -K '|'`],
  ["produce from a pipe with keys, zstd", "written", `cat $WORK/in | ${produce} -k '|' -z zstd`, `cat $WORK/in | ${write} -K '|' -z zstd`],
  ["consume", COUNT, consume, read],
  ["consume with a format", COUNT, `${consume} -f '%p %o %k %v\\n'`, `${read} -f '%p %o %k %s\\n'`],
  ["consume as JSON", COUNT, `${consume} -o ndjson`, `${read} -J`, 0.5],
  ["search", 1, `${consume} --grep '"id": 7777,'`, `${read} | grep -iF '"id": 7777,'`],
  ["copy a topic", "written", "$KQ topic copy read written --yes >/dev/null 2>&1", `${read} -K '|' | ${write} -K '|'`, 0.5],
  ["copy through ndjson", "written", `${consume} -o ndjson | ${produce} -i ndjson`, `${read} -K '|' | ${write} -K '|'`, 2],
  ["consume --group", COUNT, `${consume} --group g$$`],
  ["consume --where", 1, `${consume} --where 'value.id == 7777'`],
  ["consume as CSV", COUNT + 1, `${consume} -o csv`],
  ["consume as Parquet", 0, `${consume} -o parquet >/dev/null`],
  ["produce as Avro", "avro", `$KQ produce avro -k '|' ${avro} --schema-id 1 $WORK/in`],
  ["consume from Avro", COUNT, `$KQ consume avro -n ${COUNT} ${avro}`],
  ["kafka-console-producer.sh", "written", `$KQ kafka-console-producer.sh ${server} --topic written <$WORK/in`],
  ["kafka-console-consumer.sh", COUNT, `$KQ kafka-console-consumer.sh ${server} --topic read --from-beginning --max-messages ${COUNT}`],
  ["produce one record", 0, `echo a | ${produce}`],
  ["consume one record", 1, "$KQ consume read -n 1"],
];

const record = (name: string, fields: object) => ({
  type: "record",
  name,
  fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
});
const ORDER = record("Order", {
  id: "long",
  user: "string",
  amount: "double",
  status: "string",
  note: "string",
  items: { type: "array", items: record("Item", { sku: "int", n: "int" }) },
});

await using bench = await shellBench(Deno.args[0] ?? "dist/kq");
await writeOrders(`${bench.work}/in`, COUNT);
await Deno.writeTextFile(`${bench.work}/order.avsc`, JSON.stringify(ORDER));
await bench.run(
  "$KQ topic create read written avro -p 12 && $KQ produce read -k '|' $WORK/in",
);

const walls: Row[] = [], cpus: Row[] = [];
for (const [name, result, ours, theirs, ratioMax = 1] of LOADS) {
  if (!SELECTED.test(name)) continue;
  const run = (line: string) =>
    typeof result === "string"
      ? bench.load(line, result, COUNT)
      : bench.run(line, result);
  const own = [], other = [];
  for (let turn = 0; turn < TURNS; turn++) {
    // They take turns to go first, since the second may meet the first one's disk writes.
    if (turn % 2 === 0) own.push(await run(ours));
    if (theirs !== undefined) other.push(await run(theirs));
    if (turn % 2 === 1) own.push(await run(ours));
  }
  const kq = mediansOf(own),
    peer = theirs === undefined ? null : mediansOf(other);
  walls.push({
    figure: `${name}, s`,
    kq: kq.wallS,
    kafka: peer && peer.wallS,
    bound: ["<=", ratioMax],
  });
  cpus.push({
    figure: `${name}, CPU s`,
    kq: kq.cpuS,
    kafka: peer && peer.cpuS,
  });
}
printTable([...walls, ...cpus], "kcat");
