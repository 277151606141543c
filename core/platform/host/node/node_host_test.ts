import { throws } from "node:assert/strict";
import { netHostSuite } from "../../../testing/host_suite.ts";
import { DenoNet } from "../deno/net.ts";
import { nodeHost } from "./node_host.ts";

// Deno has Node's modules too; here it also runs the other side of each connection.
netHostSuite("nodeHost()", async (run) => {
  const host = nodeHost();
  const net = new DenoNet();
  const connect = host.net.connect.bind(host.net);
  await run({ ...host, net: Object.assign(net, { connect }) }, "");
});

Deno.test("the library rejects a Node that lacks the built-ins of Node 26", () => {
  const { prototype } = Uint8Array;
  const toHex = Object.getOwnPropertyDescriptor(prototype, "toHex")!;
  Reflect.deleteProperty(prototype, "toHex");
  try {
    throws(nodeHost, /cannot run on Node .*: use Node 26 or later$/);
  } finally {
    Object.defineProperty(prototype, "toHex", toHex);
  }
});
