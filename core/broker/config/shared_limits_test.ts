import { deepEqual, equal } from "node:assert/strict";
import { readBrokerConfig } from "../../platform/config/broker/release_defaults.ts";
import { Configuration } from "./configuration.ts";
import { BrokerLimits } from "./limits.ts";

function configured(settings: Record<string, string>): Configuration {
  const texts = new Map(Object.entries(settings));
  return new Configuration(texts, readBrokerConfig(texts));
}

Deno.test("the brokers of a machine share its configured limits", () => {
  for (const count of [1, 4]) {
    const configuration = configured({
      "brokers.per.machine": String(count),
      "max.connections": "400",
      "max.connections.per.ip": "1",
      "listener.name.plaintext.max.connections": "40",
      "leader.replication.throttled.rate": "8000",
    });
    const { config } = configuration;
    equal(config["max.connections"], 400 / count);
    equal(config["max.connections.per.ip"], 1);
    equal(config["leader.replication.throttled.rate"], 8000 / count);
    equal(
      new BrokerLimits(configuration).ofListener("PLAINTEXT").connectionsMax,
      40 / count,
    );
  }
});

Deno.test("what is unlimited for a machine is unlimited for its brokers", () => {
  const [one, four] = ["1", "4"].map((count) => {
    const { config } = configured({ "brokers.per.machine": count });
    return [
      config["max.connections"],
      config["max.connection.creation.rate"],
      config["queued.max.request.bytes"],
      config["follower.replication.throttled.rate"],
      config["log.cleaner.io.max.bytes.per.second"],
    ];
  });
  deepEqual(four, one);
});

Deno.test("the connection limit of an address applies however the address is written", () => {
  const limits = new BrokerLimits(
    configured({
      "max.connections.per.ip.overrides":
        "[::1]:5,2001:DB8:0:0:0:0:0:1:6,::ffff:10.0.0.7:7",
    }),
  );
  deepEqual(
    ["::1", "2001:db8::1", "10.0.0.7"].map((host) =>
      limits.connectionsPerHostMax(host)
    ),
    [5, 6, 7],
  );
});
