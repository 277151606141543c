// Reserves ports for test brokers, without collisions between processes.
//
// A broker gets an even port, and its process listens on the next odd port until it exits.
// Only one process can do that, so the port stays reserved while its broker is stopped.

import { UsageError } from "../cli/usage_error.ts";
import {
  type Host,
  HostError,
  type Listener,
} from "../../platform/host/host.ts";

export const LOOPBACK = "127.0.0.1";

/** Below 32768, where the operating system starts to assign ports to clients. */
const DEFAULT_RANGE = "20000-32767";

/** @param range `FIRST-LAST`, from `KQ_PORTS`. */
export async function reservePort(
  host: Host,
  range: string = DEFAULT_RANGE,
): Promise<number> {
  const [, first, last] = (/^(\d+)-(\d+)$/.exec(range) ?? []).map(Number);
  if (!(first > 0 && first < last && last <= 65_535)) {
    throw new UsageError(`KQ_PORTS: expected FIRST-LAST, got "${range}"`);
  }
  const lowest = first + first % 2;
  const pairCount = Math.floor((last + 1 - lowest) / 2);
  const start = Math.floor(host.random() * pairCount);
  for (let i = 0; i < pairCount; i++) {
    const port = lowest + 2 * ((start + i) % pairCount);
    const reservation = await tryListen(host, port + 1);
    const probe = reservation && await tryListen(host, port);
    (probe ?? reservation)?.close();
    await probe?.released;
    if (probe !== null) return port;
  }
  throw new HostError("inUse", `No free port in ${range}: set KQ_PORTS`);
}

async function tryListen(host: Host, port: number): Promise<Listener | null> {
  try {
    return await host.net.listen({ host: LOOPBACK, port }, (io) => io.close());
  } catch (error) {
    if (error instanceof HostError && error.kind === "inUse") return null;
    throw error;
  }
}
