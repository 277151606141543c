import { equal } from "node:assert/strict";
import { denoHost } from "../../platform/host/deno_host.ts";
import { freePorts as reservePorts } from "../../testing/free_ports.ts";
import { freePorts, takenPort } from "./free_ports.ts";

/** Binds without the host, which would wait for its own closed listeners. */
function bind(port: number): number {
  using listener = Deno.listen({ hostname: "127.0.0.1", port });
  return listener.addr.port;
}

Deno.test("a port that was found free can be bound at once by another server", async () => {
  const host = denoHost();
  const first = reservePorts(2);
  equal((await freePorts(host, 2, first)).map(bind).length, 2);
  equal(await takenPort(host, [first]), null);
  equal(bind(first), first);
});
