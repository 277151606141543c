import { deepStrictEqual } from "node:assert/strict";
import { brokersOnSameHost } from "./same_host.ts";

Deno.test("brokersOnSameHost() ignores a load balancer's host", () => {
  const brokers = new Map(["a", "a", "b"].map((own, id) => [id, {
    endpoints: [own, "balancer"].map((host) => ({
      listener: host,
      securityProtocol: "SSL" as const,
      host,
      port: 9092 + id,
    })),
  }]));
  deepStrictEqual([0, 1, 2, 3].map((id) => brokersOnSameHost(brokers, id)), [
    2,
    2,
    1,
    1,
  ]);
});
