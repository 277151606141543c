import { deepEqual, throws } from "node:assert/strict";
import { encodeUtf8 } from "../platform/base/bytes.ts";
import { loadCoordinatorConfig } from "../platform/config/coordinator/coordinator_config_load.ts";
import { openPorts } from "./open_ports.ts";

/** Which of the ports 1 (clients), 2 (clients with TLS) and 3 (servers) are reported. */
function named(host: string, ...lines: string[]): number[] {
  const file = { name: "zoo.cfg", bytes: encodeUtf8(lines.join("\n")) };
  const [clients, clientsWithTls, servers] = [1, 2, 3].map((port) => ({
    host,
    port,
  }));
  return openPorts(loadCoordinatorConfig({ file }).config, {
    clients,
    clientsWithTls,
    servers,
  })
    .map((line) => Number(line.split(" ")[1]));
}

Deno.test("non-local ports without authentication are reported, or rejected", () => {
  deepEqual(named("127.0.0.1", "security.strict=true"), []);
  deepEqual(named("127.0.0.1", "quorumListenOnAllIPs=true"), [3]);
  deepEqual(named("zk1"), [1, 3]);
  deepEqual(named("", "ssl.clientAuth=want", "sslQuorum=true"), [1, 2]);
  deepEqual(
    named(
      "",
      "sessionRequireClientSASLAuth=true",
      "sslQuorum=true",
      "portUnification=true",
    ),
    [3],
  );
  deepEqual(
    named("", "enforce.auth.enabled=true", "enforce.auth.schemes=digest"),
    [1, 3],
  );
  throws(
    () => named("", "security.strict=true"),
    /security.strict: port 1 is open/,
  );
});
