// The library over TLS, with and without a client key, as the npm trial runs it in Node.

import { readFileSync } from "node:fs";
import { createProducer } from "kq";
import { startBroker } from "kq/testing";

const broker = await startBroker({ tls: true, sasl: true, topics: ["t"] });
const {
  "ssl.truststore.location": _location,
  "ssl.truststore.type": _type,
  ...untrusting
} = broker.clientConfig;
const key = readFileSync(`${broker.directory}/server.pem`, "utf8");
const withKey = {
  ...broker.clientConfig,
  "ssl.keystore.type": "PEM",
  "ssl.keystore.key": key,
  "ssl.keystore.certificate.chain": key,
};
const outcomes = [];
for (
  const config of [broker.clientConfig, withKey, {
    ...untrusting,
    "max.block.ms": 15_000,
  }]
) {
  const producer = createProducer(config);
  outcomes.push(
    await producer.send({ topic: "t", value: "v" }).then(
      ({ offset }) => offset,
      ({ message }) =>
        /not in the trust store/.test(message) ? "untrusted" : message,
    ),
  );
  await producer.close();
}
await broker.stop();
console.log(outcomes.join(", "));
