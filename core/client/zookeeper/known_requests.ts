// Detects which requests a server supports. Request types were added in different
// ZooKeeper releases, and a server closes the connection on an unknown one, which fails
// all later in-flight requests. So the server is probed once with a harmless request,
// while no other is in flight.
//
//   3.4  all that has no `since`
//   3.5  create2, createContainer, createTTL, checkWatches, removeWatches, reconfig
//   3.6  addWatch, getEphemerals, getAllChildrenNumber
//   3.7  whoAmI
//
// Source: observed on ZooKeeper 3.4.14, 3.5.10, 3.8.4 and 3.9.4.

import { juteCodec } from "../../platform/wire/zookeeper/jute.ts";
import {
  checkWatchesRequest,
  getEphemeralsRequest,
  OpCode,
} from "../../platform/wire/zookeeper/records.ts";
import type { ZkErrorName } from "../../platform/wire/zookeeper/errors.ts";
import { Call, type CallPlan, type Since } from "./call.ts";

/** A path that is never otherwise used. */
const NOWHERE = "/zookeeper/quota/none";
const ANY_WATCHER = 3;
/** A connection that ends without a response may have ended for any reason. */
const LOSSES_MAX = 2;

const QUESTIONS: { readonly [S in Since]: Omit<CallPlan<void>, "subject"> } = {
  "3.5": {
    opCode: OpCode.checkWatches,
    encode: (writer) =>
      juteCodec(checkWatchesRequest).encode(writer, {
        path: NOWHERE,
        type: ANY_WATCHER,
      }),
    decode: () => {},
  },
  "3.6": {
    opCode: OpCode.getEphemerals,
    encode: (writer) =>
      juteCodec(getEphemeralsRequest).encode(writer, { prefixPath: NOWHERE }),
    decode: () => {},
  },
  "3.7": { opCode: OpCode.whoAmI, decode: () => {} },
};

/** Records which request types the connected server supports. */
export class KnownRequests {
  readonly #known = new Map<Since, boolean>();
  readonly #losses = new Map<Since, number>();

  /** `null` if this server has not been probed yet. */
  knows(since: Since): boolean | null {
    return this.#known.get(since) ?? null;
  }

  /** Another server may support less, so it is probed again; an unsupported request stays unsupported. */
  connected(): void {
    for (const [since, isKnown] of this.#known) {
      if (isKnown) this.#known.delete(since);
    }
  }

  /** The probe for whether a server supports the requests of a release. */
  question(since: Since): Call {
    const call = new Call({
      ...QUESTIONS[since],
      subject: `requests of ZooKeeper ${since}`,
      onResponse: (name: ZkErrorName) =>
        void this.#known.set(since, name !== "UNIMPLEMENTED"),
    });
    call.promise.catch((error) => {
      if (error.errorName !== "CONNECTION_LOSS") return;
      const count = (this.#losses.get(since) ?? 0) + 1;
      this.#losses.set(since, count);
      if (count >= LOSSES_MAX) this.#known.set(since, false);
    });
    return call as Call;
  }
}
