// The stream processing guide's word count, and a count in windows that emits final results.

import { serdes, streamsBuilder } from "kq";

export const config = {
  "application.id": "words",
  "state.dir": "state",
  "commit.interval.ms": 100,
  "max.task.idle.ms": 600_000,
};

const builder = streamsBuilder({ key: serdes.string, value: serdes.string });
builder.stream("lines")
  .flatMapValues((line) => line.toLowerCase().split(" "))
  .groupBy((word) => word, { name: "words" })
  .count({ store: "counts" })
  .toStream()
  .to("counts", { value: serdes.long });
builder.stream("orders")
  .mapValuesAsync((order) => Promise.resolve(JSON.parse(order).region))
  .groupBy(() => "all", { name: "all" })
  .windowedBy({ sizeMs: 10_000, graceMs: 0 })
  .count({ store: "windows" })
  .suppress({ until: "close", name: "final" })
  .toStream()
  .selectKey(() => "orders")
  .mapValues((count) => `${count}`)
  .to("totals", { key: serdes.string, value: serdes.string });
export default builder.build();
