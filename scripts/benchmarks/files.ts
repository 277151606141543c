// Keyed loads of a million rows into 12 partitions: kq produce beside jq (JSON Lines) and Miller
// (CSV) piped into kcat, and beside DuckDB piped into kcat. Times are those of the whole command,
// and kq's include its check of the file. Then a load with Avro keys and values beside
// one without, and kq's peak memory, also at ten times the size.
//
// usage: scripts/bench files [KQ]
// KQ_BENCH_ROWS=PATTERN runs only the loads whose name matches; "Avro" and "memory" are two.
// short: KQ_BENCH_QUICK=1 scripts/bench files

import { duckdbPython } from "../harness/install/duckdb.ts";
import { debianTool } from "../harness/install/install.ts";
import {
  IS_QUICK,
  shellBench,
  TURNS,
  writeOrders,
} from "./loads/shell_bench.ts";
import { kqRow, mediansOf, printTable, type Row } from "./report/table.ts";

const COUNT = IS_QUICK ? 10_000 : 1_000_000;
const SELECTED = new RegExp(
  Deno.env.get("KQ_BENCH_ROWS")?.replace(/^all$/, "") ?? "",
);

const [jq, miller, time] = [
  await debianTool("jq"),
  await debianTool("mlr", "miller"),
  await debianTool("/usr/bin/time", "time"),
];
const kcat = `${await debianTool(
  "kcat",
)} -q -b $KQ_BOOTSTRAP_SERVER -P -t loaded -X enable.idempotence=true -K '|'`;
const python = await duckdbPython();
const duckdb = (sql: string) =>
  `${python} -c "import duckdb; duckdb.sql('SET enable_progress_bar = false'); duckdb.sql('''${sql} ''')"`;
const produce = (file: string, format: string, topic = "loaded") =>
  `$KQ produce ${topic} $WORK/${file} -i ${format} --key-field user`;
const viaDuckdb = (file: string) =>
  duckdb(
    `COPY (SELECT t.user || '|' || to_json(t) FROM '$WORK/${file}' t) TO '/dev/stdout' ` +
      "(FORMAT csv, HEADER false, QUOTE \\'\\', ESCAPE \\'\\', USE_TMP_FILE false)",
  );
const byUser = `${jq} -r '"\\(.user)|\\(tojson)"'`;

// deno-fmt-ignore
const LOADS: readonly [name: string, file: string, format: string, peer?: string][] = [
  ["JSON Lines", "in.jsonl", "jsonl", `${byUser} $WORK/in.jsonl`],
  ["JSON Lines with gzip", "in.jsonl.gz", "jsonl", `zcat $WORK/in.jsonl.gz | ${byUser}`],
  ["CSV", "in.csv", "csv", `${miller} --icsv --ojsonl put -q 'print $user."|".json_stringify($*)' $WORK/in.csv`],
  ["Parquet", "in.parquet", "parquet"],
];

const ORDER_SCHEMA = {
  type: "record",
  name: "Order",
  fields: Object.entries({
    id: "long",
    user: "string",
    amount: "double",
    status: ["null", "string"],
    note: "string",
    sku: "int",
    n: "int",
  }).map(([name, type]) => ({ name, type })),
};

await using bench = await shellBench(Deno.args[0] ?? "dist/kq");
await writeOrders(`${bench.work}/keyed`, COUNT);
const flat =
  "SELECT * EXCLUDE (items), items[1].sku AS sku, items[1].n AS n FROM '$WORK/in.jsonl'";
await bench.run([
  "cut -d '|' -f 2 $WORK/keyed >$WORK/in.jsonl",
  "gzip -1k $WORK/in.jsonl",
  duckdb(`COPY (${flat}) TO '$WORK/in.csv'`),
  duckdb(`COPY (${flat}) TO '$WORK/in.parquet'`),
  "$KQ topic create loaded -p 12",
  "$KQ topic create encoded -p 12",
  `echo '"string"' | $KQ schema register encoded-key - --type AVRO`,
  `echo '${
    JSON.stringify(ORDER_SCHEMA)
  }' | $KQ schema register encoded-value - --type AVRO`,
].join(" && "));

const beside: Row[] = [], besideDuckdb: Row[] = [];
for (const [name, file, format, peer] of LOADS) {
  if (!SELECTED.test(name)) continue;
  const lines = [
    produce(file, format),
    `${viaDuckdb(file)} | ${kcat}`,
    ...peer ? [`${peer} | ${kcat}`] : [],
  ];
  const runs = lines.map((): Record<"wallS" | "cpuS", number>[] => []);
  for (let turn = 0; turn < TURNS; turn++) {
    // They take turns to go first, since the next may meet the disk writes of the one before.
    for (let step = 0; step < lines.length; step++) {
      const index = (turn + step) % lines.length;
      runs[index].push(await bench.load(lines[index], "loaded", COUNT));
    }
  }
  const [kq, duck, other] = runs.map(mediansOf);
  for (
    const [rows, theirs] of [[beside, other], [besideDuckdb, duck]] as const
  ) {
    if (theirs === undefined) continue;
    rows.push(
      {
        figure: `${name}, s`,
        kq: kq.wallS,
        kafka: theirs.wallS,
        bound: rows === beside
          ? ["<=", 0.5]
          : format === "parquet"
          ? ["<=", 2]
          : undefined,
      },
      { figure: `${name}, CPU s`, kq: kq.cpuS, kafka: theirs.cpuS },
    );
  }
  await bench.run("$KQ topic purge loaded --all --yes");
}
printTable(beside, "jq/Miller");
console.log();
printTable(besideDuckdb, "DuckDB");

if (SELECTED.test("Avro")) {
  const topics = ["encoded", "loaded"];
  const runs = topics.map((): Record<"wallS" | "cpuS", number>[] => []);
  for (let turn = 0; turn < TURNS; turn++) {
    for (const [index, topic] of topics.entries()) {
      runs[index].push(
        await bench.load(produce("in.csv", "csv", topic), topic, COUNT),
      );
    }
  }
  const [encoded, plain] = runs.map(mediansOf);
  console.log();
  printTable([
    {
      figure: "CSV with Avro keys and values, s",
      kq: encoded.wallS,
      kafka: plain.wallS,
      bound: ["<=", 2],
    },
    {
      figure: "CSV with Avro keys and values, CPU s",
      kq: encoded.cpuS,
      kafka: plain.cpuS,
    },
  ], "plain");
}

if (SELECTED.test("memory")) {
  const tenTimes = (command: string) =>
    `for i in $(seq 10); do ${command}; done`;
  const peakMb = async (file: string, format: string, count: number) => {
    await bench.load(
      `${time} -f %M -o $WORK/peak ${produce(file, format)}`,
      "loaded",
      count,
    );
    await bench.run("$KQ topic purge loaded --all --yes");
    return Number(await Deno.readTextFile(`${bench.work}/peak`)) / 1024;
  };
  await bench.run([
    `{ head -1 $WORK/in.csv; ${
      tenTimes("tail -n +2 $WORK/in.csv")
    }; } >$WORK/ten.csv`,
    `${tenTimes("cat $WORK/in.jsonl.gz")} >$WORK/ten.jsonl.gz`,
    duckdb(
      "COPY (SELECT t.* FROM '$WORK/in.parquet' t, range(10)) TO '$WORK/ten.parquet'",
    ),
  ].join(" && "));
  const rows: Row[] = [];
  for (const [name, file, format] of LOADS.slice(1)) {
    const onceMb = await peakMb(file, format, COUNT);
    const tenMb = await peakMb(file.replace("in.", "ten."), format, 10 * COUNT);
    rows.push(
      kqRow(`${name}, peak MB`, onceMb),
      kqRow(
        `${name} at ten times the size, peak MB`,
        tenMb,
        Math.round(1.25 * onceMb),
      ),
    );
  }
  console.log();
  printTable(rows, "none");
}
