// An application for bundlers. It uses the lazily loaded parts of the library too.

import {
  createProducer,
  createSchemaRegistry,
  createStreams,
  serdes,
  streamsBuilder,
} from "kq";
import { startBroker } from "kq/testing";

async function main() {
  const broker = await startBroker({ topics: ["t"], registry: true });
  const serde = createSchemaRegistry(broker.registryUrl).serde({
    schema: { type: "string" },
  });
  const producer = createProducer({
    ...broker.clientConfig,
    "compression.type": "gzip",
  });
  const { offset } = await producer.send({
    topic: "t",
    value: await serde.serialize("t", "a"),
  });
  await producer.close();
  const builder = streamsBuilder({ key: serdes.string, value: serdes.string });
  builder.stream("t").to("u");
  await createStreams(builder.build(), {
    ...broker.clientConfig,
    "application.id": "a",
  }, { onWarning: () => {} }).close();
  await broker.stop();
  console.log(`offset ${offset}`);
}

main();
