// The outputs that Apache Kafka's own StreamsSmokeTest expects: windows, suppression,
// joins of tables and a table that is grouped again.

import {
  type KTable,
  type Serde,
  serdes,
  streamsBuilder,
  type Windowed,
} from "kq";

const DAY_MS = 86_400_000;
/** The key of the last records, which are two days ahead and close all windows. */
const FLUSH = "flush";
const { string, int32, long, double } = serdes;

type ByWindow = KTable<Windowed<string>, number>;

const builder = streamsBuilder({ key: string, value: int32 });
const data = builder.stream("data");
data.filter((_value, key) => key !== FLUSH).to("echo");
const byKey = data.groupByKey();

function changesOf(table: ByWindow) {
  return table.toStream().filter((_value, { key }) => key !== FLUSH);
}

/** Writes each change of a window, and separately its final result. */
function writeWindows(name: string, raw: ByWindow): void {
  const suppressed = raw.suppress({ until: "close" });
  for (const [kind, table] of Object.entries({ raw, suppressed })) {
    changesOf(table).selectKey((_value, { key, startMs, endMs }) =>
      `[${key}@${startMs}/${endMs}]`
    ).to(`${name}-${kind}`);
  }
}

/** Writes results without their windows, and reads them back. */
function through(topic: string, table: ByWindow, value: Serde<number>) {
  changesOf(table).selectKey((_value, { key }) => key).to(topic, { value });
  return builder.table(topic, { value });
}

const least = byKey.windowedBy({ sizeMs: DAY_MS, graceMs: 60_000 }).reduce((
  a,
  b,
) => Math.min(a, b));
writeWindows("min", least);
writeWindows(
  "sws",
  byKey.windowedBy({ sizeMs: 2000, advanceMs: 1000, graceMs: 30_000 }).reduce((
    a,
    b,
  ) => a + b),
);

const wide = byKey.windowedBy({ sizeMs: 2 * DAY_MS, graceMs: 0 });
const min = through("min", least, int32);
const max = through("max", wide.reduce((a, b) => Math.max(a, b)), int32);
const sum = through("sum", wide.reduce((a, b) => a + b), long);
const count = through("cnt", wide.count(), long);

max.join(min, (a, b) => a - b).toStream().to("dif");
sum.join(count, (a, b) => a / b).toStream().to("avg", { value: double });
count.groupBy((value) => [String(value), 1]).count({
  store: "keys-by-count",
  kind: "memory",
}).toStream().to("tagg", { value: long });

export const config = {
  "application.id": "SmokeTest",
  "processing.guarantee": "exactly_once_v2",
  "commit.interval.ms": "1000",
  "num.standby.replicas": "1",
};
export default builder.build();
