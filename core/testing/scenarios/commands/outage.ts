// Cuts a command off from its cluster at one of its writes.

import {
  type Connection,
  type Host,
  HostError,
} from "../../../platform/host/host.ts";
import { apiKeys } from "../../../platform/wire/kafka/api_keys.ts";

export interface OutagePlace {
  /** The number of writes that succeed. */
  readonly writeCount: number;
  /** True if the broker still receives the next write, and only its response is lost. */
  readonly isDelivered: boolean;
}

const READS: ReadonlySet<number> = new Set(
  Object.entries(apiKeys).filter(([name]) =>
    /^(ApiVersions|Metadata|Find|List)|Describe|Fetch/.test(name)
  ).map(([, key]) => key),
);

export class Outage {
  hasBegun = false;
  /** For the command. */
  readonly host: Host;
  #writeCount = 0;

  /** @param isApplying False while the command only validates its writes. */
  constructor(
    host: Host,
    private readonly place: OutagePlace,
    private readonly isApplying: () => boolean,
  ) {
    const connect: Host["net"]["connect"] = async (address, options) => {
      this.#failIfCut();
      return this.#wrap(await host.net.connect(address, options));
    };
    this.host = { ...host, net: { ...host.net, connect } };
  }

  #failIfCut(): void {
    if (this.hasBegun) throw new HostError("reset", "the network is down");
  }

  #wrap(connection: Connection): Connection {
    const { peer, local, certificate } = connection;
    return {
      peer,
      local,
      certificate,
      close: () => connection.close(),
      read: async (target) => {
        const size = await connection.read(target);
        this.#failIfCut();
        return size;
      },
      write: async (frame) => {
        this.#failIfCut();
        const isWrite = this.isApplying() &&
          !READS.has(frame[4] << 8 | frame[5]);
        this.hasBegun = isWrite && this.#writeCount++ === this.place.writeCount;
        if (!this.place.isDelivered) this.#failIfCut();
        await connection.write(frame);
      },
    };
  }
}
