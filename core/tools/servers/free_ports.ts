// Finds free ports for servers that must restart on the same ports.

import {
  type Host,
  HostError,
  type Listener,
} from "../../platform/host/host.ts";

const LOOPBACK = "127.0.0.1";

/** Operating systems assign ephemeral ports from 32768 on, so one of those could be in use at the next start. */
const LOWEST = 20_000;
const END = 32_768;

/** The first of the given loopback ports that a broker could not bind now; `null` for none. */
export async function takenPort(
  { net }: Host,
  ports: readonly number[],
): Promise<number | null> {
  for (const port of ports) {
    try {
      const address = { host: LOOPBACK, port };
      const probe = await net.listen(address, (caller) => caller.close());
      probe.close();
      await probe.released;
    } catch (error) {
      if (error instanceof HostError && error.kind === "inUse") return port;
      throw error;
    }
  }
  return null;
}

/**
 * Distinct loopback ports that are currently free.
 *
 * @param from Where to look first; anywhere if omitted.
 */
export async function freePorts(
  { net, random }: Host,
  count: number,
  from = LOWEST + Math.floor(random() * (END - LOWEST)),
): Promise<number[]> {
  const held: Listener[] = [];
  try {
    for (let tried = 0; held.length < count; tried++) {
      const next = from + tried;
      const port = next < END ? next : LOWEST + (next - END) % (END - LOWEST);
      if (tried === END) {
        throw new HostError(
          "inUse",
          `Cannot find ${count} free ports for the servers`,
        );
      }
      try {
        const address = { host: LOOPBACK, port };
        held.push(await net.listen(address, (caller) => caller.close()));
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
        // In use, or not permitted for this user.
        if (error.kind !== "inUse" && error.kind !== "permission") throw error;
      }
    }
    return held.map(({ address }) => address.port);
  } finally {
    for (const listener of held) listener.close();
    await Promise.all(held.map(({ released }) => released));
  }
}
