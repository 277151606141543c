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
