// Ports for servers that tests and scripts start, stop and restart. They are outside the
// ephemeral range, where a client could take one in the meantime.

import { tmpdir } from "node:os";

/** Below 20000, where kq itself looks for free ports and knows nothing of the locks. `KQ_PORTS=24000-24499` selects another range. */
const [FIRST, LAST] = (Deno.env.get("KQ_PORTS") ?? "10000-13999").split("-")
  .map(Number);

/** Holds a lock file for each port, shared by all tests and scripts of this user. */
const LOCKS = `${tmpdir()}/kq-test-ports-${Deno.uid()}`;

/**
 * The first of several consecutive loopback ports that are currently free. No other test
 * or script gets them until the caller's isolate ends, even while they are not bound.
 *
 * @param count The number of ports; Apache Kafka's controller uses the port after the
 * broker's.
 * @param offsets The same number of ports is reserved at each of these distances.
 */
export function freePorts(count = 1, offsets: readonly number[] = [0]): number {
  const span = Math.max(...offsets) + count;
  Deno.mkdirSync(LOCKS, { recursive: true });
  for (let tries = 0; tries < 1000; tries++) {
    const first = FIRST +
      Math.floor(Math.random() * (LAST - FIRST + 2 - span));
    const ports = offsets.flatMap((offset) =>
      Array.from({ length: count }, (_, i) => first + offset + i)
    );
    if (reserve(ports)) return first;
  }
  throw new Error(`No port from ${FIRST} to ${LAST} is free`);
}

/** Locks all of these ports, or none. */
function reserve(ports: readonly number[]): boolean {
  const locks: Deno.FsFile[] = [];
  for (const port of ports) {
    const lock = Deno.openSync(`${LOCKS}/${port}`, {
      create: true,
      write: true,
    });
    locks.push(lock);
    // The lock comes first, because the probe binds the port for a moment.
    if (lock.tryLockSync(true) && isFree(port)) continue;
    for (const held of locks) held.close();
    return false;
  }
  return true;
}

function isFree(port: number): boolean {
  try {
    Deno.listen({ hostname: "127.0.0.1", port }).close();
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) return false;
    throw error;
  }
}
