// Counts words with kq as a library, in Deno and, compiled, in Node. It runs one
// application twice, the second time with the state of the first.
//
//   node streams_example.js 127.0.0.1:9092 NAME STATE_DIR

import {
  createAdmin,
  createProducer,
  createStreams,
  type KeyValueStore,
  serdes,
  streamsBuilder,
} from "kq";
import process from "node:process";

const [server, name, stateDirectory] = process.argv.slice(2);
const config = { "bootstrap.servers": server };

const builder = streamsBuilder({ key: serdes.string, value: serdes.string });
builder.stream(name).flatMapValues((line) => line.split(" ")).groupBy((word) =>
  word
).count({ store: "counts" });
const topology = builder.build();

const admin = createAdmin(config);
await admin.createTopics([{ name, partitionCount: 2 }]);
admin.close();

const producer = createProducer(config);
let origin = "the disk";
for (const life of [1, 2]) {
  await producer.send({ topic: name, value: "to be or not to be" });
  const words = createStreams(topology, {
    ...config,
    "application.id": name,
    "state.dir": stateDirectory,
  }, {
    // A store on disk lacks only the marker of its last transaction.
    onRestore: (_store, _done, offsetCount) => {
      if (offsetCount > 1) origin = "the changelog";
    },
  });
  await words.start();
  const counts = words.store<KeyValueStore<string, number>>("counts");
  const total = () => [...counts.range()].reduce((sum, [, n]) => sum + n, 0);
  while (total() < 6 * life) await new Promise((done) => setTimeout(done, 10));
  if (life === 2) console.log(`be: ${counts.get("be")}, from ${origin}`);
  await words.close();
}
await producer.close();
