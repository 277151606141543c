// The library over TLS and SASL, in a Deno application that may only use the network and read files.

import { createProducer } from "kq";
import { startBroker } from "kq/testing";

const broker = await startBroker({ tls: true, sasl: true, topics: ["t"] });
for (const name of ["env", "ffi", "sys", "write"]) {
  Deno.permissions.revokeSync({ name });
}
const producer = createProducer(broker.clientConfig);
const { offset } = await producer.send({ topic: "t", value: "v" });
console.log(String(offset));
await producer.close();
await broker.stop();
