// The topology that Apache Kafka's own StreamsEosTest expects, "plain": what its
// EosTestClient builds in Java, with its configuration.

import { serdes, streamsBuilder } from "kq";

const builder = streamsBuilder({ key: serdes.string, value: serdes.int32 });

export const data = builder.stream("data");
data.to("echo");
const grouped = data.groupByKey();
grouped.reduce((least, value) => Math.min(least, value)).toStream().to("min");
grouped.aggregate({
  from: () => 0,
  add: (sum, value) => sum + value,
  value: serdes.long,
}).toStream().to("sum", { value: serdes.long });

export const config = {
  "application.id": "EosTest",
  "processing.guarantee": "exactly_once_v2",
  // Long, so that a killed instance has an open transaction.
  "commit.interval.ms": "5000",
  "num.standby.replicas": "2",
  "max.warmup.replicas": "1000",
  "probing.rebalance.interval.ms": "60000",
  "statestore.cache.max.bytes": "0",
};
export default builder;
