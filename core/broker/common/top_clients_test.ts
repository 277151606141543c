import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { TopClients } from "./top_clients.ts";

Deno.test("TopClients finds the instances of one application among any number of other clients", () => {
  const clients = new TopClients();
  const app = { principal: "User:app", peerHost: "a" };
  for (let i = 0; i < 5000; i++) {
    clients.add({ principal: `User:${i}`, clientId: "c", peerHost: "b" }, 1);
    if (i % 10 === 0) clients.add({ ...app, clientId: `producer-${i}` }, 1);
  }
  deepStrictEqual(clients.top(1), [{
    ...app,
    clientId: "producer-*",
    amount: 500,
  }]);
  strictEqual(clients.top(Infinity).length, 64);
});
