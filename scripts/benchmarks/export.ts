// kq consume --output-dir on a million keyed JSON lines in 12 partitions: ndjson beside kcat -J into a
// synced file, and a table beside kcat piped into DuckDB's COPY. Then its peak memory with ten million,
// and with timestamps all over a year. Times are those of the whole command. kq also joins a group and commits.
//
// usage: scripts/bench export [KQ]
// short: KQ_BENCH_QUICK=1 scripts/bench export

import { equal } from "node:assert/strict";
import { duckdbPython } from "../harness/install/duckdb.ts";
import { debianTool } from "../harness/install/install.ts";
import {
  IS_QUICK,
  KCAT_READ_FLAGS,
  shellBench,
  TURNS,
  writeOrders,
} from "./loads/shell_bench.ts";
import { kqRow, mediansOf, printTable, type Row } from "./report/table.ts";

const COUNT = IS_QUICK ? 10_000 : 1_000_000;
const MEMORY_RATIO_MAX = 1.25;

const kcat = `${await debianTool("kcat")} -q -b $KQ_BOOTSTRAP_SERVER ` +
  `-C -t t1 -e ${KCAT_READ_FLAGS} -J`;
const copy = `${await duckdbPython()} $WORK/duck.py $WORK/out/all.parquet`;
/** The same columns as kq's table, from kcat's envelope. */
const COPY_SCRIPT = `import duckdb, sys
duckdb.sql("SET enable_progress_bar = false")
duckdb.sql(f"""COPY (
  SELECT topic, "partition", "offset", epoch_ms(ts) AS ts, key, headers, unnest(from_json(payload,
    '{{"id":"BIGINT","user":"VARCHAR","amount":"DOUBLE","status":"VARCHAR","note":"VARCHAR","items":[{{"sku":"BIGINT","n":"BIGINT"}}]}}'))
  FROM read_ndjson('/dev/stdin', columns = {{topic: 'VARCHAR', "partition": 'INT', "offset": 'BIGINT',
    ts: 'BIGINT', key: 'VARCHAR', payload: 'VARCHAR', headers: 'VARCHAR[]'}})
) TO '{sys.argv[1]}'""")
`;
const time = await debianTool("/usr/bin/time", "time");
await using bench = await shellBench(Deno.args[0] ?? "dist/kq");
await Deno.writeTextFile(`${bench.work}/duck.py`, COPY_SCRIPT);
await writeOrders(`${bench.work}/in`, COUNT);
await bench.run(
  "$KQ topic create t1 t10 late -p 12 -c retention.ms=-1 && $KQ produce t1 -k '|' $WORK/in",
);
// The first group creates the offsets topic.
await bench.run("$KQ consume t1 --group first -n 1", 1);

function exporting(topic: string, format: string): string {
  return `$KQ consume ${topic} --group g$$ --until-end -o ${format} --output-dir $WORK/out`;
}

/** @param recordCount How many records the files must have. */
async function measure(
  line: string,
  recordCount: number,
): Promise<Record<"wallS" | "cpuS" | "mb", number>> {
  await bench.run("rm -rf $WORK/out && mkdir $WORK/out && sync");
  const times = await bench.run(`${time} -f %M -o $WORK/kb ${line}`);
  const count = line.includes("parquet")
    ? `$KQ sql -o csv "select count(*) from '$WORK/out'" | tail -n 1`
    : "find $WORK/out -name '*.ndjson' -exec cat {} + | wc -l";
  await bench.run(`${count} >$WORK/count`);
  const read = (name: string) =>
    Number(Deno.readTextFileSync(`${bench.work}/${name}`));
  equal(read("count"), recordCount, line);
  return { ...times, mb: read("kb") / 1024 };
}

const PEERS = {
  ndjson: `${kcat} >$WORK/out/all.ndjson && sync $WORK/out/*`,
  parquet: `${kcat} | ${copy}`,
};
const rows: Row[] = [], smallMb: Record<string, number> = {};
for (const [format, line] of Object.entries(PEERS)) {
  const own = [], other = [];
  for (let turn = 0; turn < TURNS; turn++) {
    own.push(await measure(exporting("t1", format), COUNT));
    other.push(await measure(line, COUNT));
  }
  const [kq, peer] = [own, other].map(mediansOf);
  rows.push(
    {
      figure: `${format}, s`,
      kq: kq.wallS,
      kafka: peer.wallS,
      bound: ["<=", 0.5],
    },
    { figure: `${format}, CPU s`, kq: kq.cpuS, kafka: peer.cpuS },
    kqRow(`${format}, peak MB`, smallMb[format] = kq.mb),
  );
}
await bench.run(
  "for n in $(seq 10); do $KQ produce t10 -k '|' $WORK/in || exit; done",
);
await bench.run(
  `awk '{ printf "%.0f|%s\\n", 17e11 + NR * 7919 % 365 * 864e5, $0 }' $WORK/in | ` +
    "$KQ produce late -f '%d|%k|%v\\n'",
);
for (const format of Object.keys(PEERS)) {
  const mbMax = Math.round(MEMORY_RATIO_MAX * smallMb[format]);
  for (
    const [name, line, count] of [
      ["ten times", exporting("t10", format), 10 * COUNT],
      ["a year by day", `${exporting("late", format)} --folder-by day`, COUNT],
    ] as const
  ) {
    const { wallS, mb } = await measure(line, count);
    rows.push(kqRow(`${format}, ${name}, s`, wallS));
    rows.push(kqRow(`${format}, ${name}, peak MB`, mb, mbMax));
  }
}
printTable(rows, "kcat");
