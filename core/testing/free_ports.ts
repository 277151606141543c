// Ports for servers that tests and scripts start, stop and restart. They are outside the
// ephemeral range, where a client could take one in the meantime.

/** The port range; `KQ_PORTS=24000-24499` selects another. */
const [FIRST, LAST] = (Deno.env.get("KQ_PORTS") ?? "20000-31999").split("-")
  .map(Number);

/** Ports already handed out, though maybe not bound yet. */
const given = new Set<number>();

/**
 * The first of several consecutive loopback ports that are currently free.
 *
 * @param count The number of ports; Apache Kafka's controller uses the port after the
 * broker's.
 * @param offsets The same number of ports is reserved at each of these distances.
 */
export function freePorts(count = 1, offsets: readonly number[] = [0]): number {
  const span = Math.max(...offsets) + count;
  for (let tries = 0; tries < 1000; tries++) {
    const first = FIRST +
      Math.floor(Math.random() * (LAST - FIRST + 2 - span));
    const ports = offsets.flatMap((offset) =>
      Array.from({ length: count }, (_, i) => first + offset + i)
    );
    if (!ports.every((port) => !given.has(port) && isFree(port))) continue;
    for (const port of ports) given.add(port);
    return first;
  }
  throw new Error(`No port from ${FIRST} to ${LAST} is free`);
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
