import { deepEqual, notDeepEqual } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import { simHost } from "../../testing/sim/host.ts";
import { diskFingerprints } from "./broker_fingerprints.ts";

Deno.test("a fingerprint survives a new container, but not a disk snapshot elsewhere", () => {
  const { host } = simHost(1);
  host.disk.makeDirectory("/data");
  const of = (name: string, machineId = "") =>
    diskFingerprints({ ...host, readFile: () => encodeUtf8(machineId) }, {
      listeners: "PLAINTEXT://:9092",
      "advertised.listeners": `PLAINTEXT://${name}:9092`,
      "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT",
      "security.inter.broker.protocol": "PLAINTEXT",
      "process.roles": [] as readonly string[],
      "log.dirs": "/data",
    } as BrokerConfig);
  for (const name of ["77c1e0f3ab12", "10.0.3.7", "ip-10-0-3-7.ec2.internal"]) {
    deepEqual(of(name), of("5f2d9a41c0de"));
  }
  notDeepEqual(of("kq-0.kq.prod.svc"), of("kq-0.kq.staging.svc"));
  notDeepEqual(of("10.0.3.7", "one"), of("10.0.3.7", "other"));
});
