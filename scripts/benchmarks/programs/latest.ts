// Keeps the latest value of each key, and serves queries for it, as
// scripts/benchmarks/programs/StreamsLoad.java does with Kafka Streams.

import { serdes, streamsBuilder } from "kq";

const builder = streamsBuilder({ key: serdes.string, value: serdes.string });

const latest = builder.table("rows", { store: "latest" });
builder.stream("questions").join(latest, (_question, value) => value).to(
  "answers",
);

export default builder.build();
