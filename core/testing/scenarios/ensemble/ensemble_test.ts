import { strictEqual } from "node:assert/strict";
import type { Clock } from "../../../platform/host/host.ts";
import type { Epochs } from "../../../ensemble/quorum/epochs.ts";
import { keepMovedConnections } from "../../fakes/znode_server.ts";
import { expectCaught } from "../safeguards.ts";
import { runScenario } from "../scenario.ts";
import { ensembleScenario, runEnsemble } from "./ensemble.ts";
import type { Plant } from "./server.ts";
import { caseCount } from "../../thoroughness.ts";

const SEED_COUNT = caseCount(20, 500);

Deno.test(`an ensemble keeps a single history under random faults (${SEED_COUNT} seeds)`, async () => {
  const failures: string[] = [];
  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    const { failure } = await runScenario(ensembleScenario, seed);
    if (failure !== null) {
      failures.push(`deno task sim ${seed} ensemble: ${String(failure)}`);
    }
  }
  strictEqual(failures.length, 0, failures.join("\n"));
});

function finds(
  name: string,
  plant: () => Plant,
  reason: RegExp,
  firstSeed?: number,
): void {
  Deno.test(`the ensemble scenario fails if ${name}`, () =>
    expectCaught(
      { ...ensembleScenario, run: (run) => runEnsemble(run, plant()) },
      reason,
      undefined,
      firstSeed,
    ));
}

finds(
  "changes are acknowledged before they are durable",
  () => ({
    store: (store) => {
      const { log } = store;
      store.log = (proposal, durable, fail) => {
        log.call(store, proposal, () => {}, fail);
        queueMicrotask(durable);
      };
    },
  }),
  /had .* on its disk/,
);

finds(
  "epochs are promised and entered before that is durable",
  () => ({ epochs: forgetfulEpochs }),
  /comes back with \d+ accepted|have both led/,
);

finds(
  "a leader commits without a quorum",
  () => ({ isQuorum: (ids) => [...ids].length > 0 }),
  /have both led|does not go on from|others behind|something else|reads .* where it is/,
);

finds(
  "a follower keeps what it should take back",
  () => ({ store: (store) => void (store.truncateTo = async () => {}) }),
  /another tree|after|not had|has diverged/,
  21,
);

finds(
  "a history is acknowledged before it is durable",
  () => ({ store: (store) => void (store.settled = async () => {}) }),
  /enters epoch .* is on its disk/,
);

finds(
  "a leader that was held up ends sessions at once",
  () => ({ host: (host) => ({ ...host, clock: impatientClock(host.clock) }) }),
  /'s session .* ends at .* calm/,
  13,
);

finds(
  "a server keeps to itself which clients it hears of",
  () => ({ serving: (replica) => void (replica.touch = () => {}) }),
  /'s session .* ends at .* calm/,
);

finds(
  "a server says of living sessions that they are over",
  () => ({
    serving: (replica) => {
      replica.revalidate = () => Promise.resolve(false);
    },
  }),
  /has not ended/,
);

finds(
  "a connection stays open after its session has moved",
  () => ({ serving: keepMovedConnections }),
  /session .* cannot write/,
  96,
);

finds(
  "watches are told late",
  () => ({
    clients: (clients, { clock }) => {
      const { applied } = clients;
      clients.applied = (...args) =>
        void clock.after(3, () => applied.apply(clients, args));
    },
  }),
  /before the event/,
);

finds(
  "a client is let in that has seen more than the server",
  () => ({
    clients: (clients) => {
      const { connect } = clients;
      clients.connect = (connection, request) =>
        connect.call(clients, connection, { ...request, lastZxidSeen: 0n });
    },
    serving: (replica) => {
      // Waiting for the leader's response would let the server catch up.
      const revalidate = replica.revalidate.bind(replica);
      replica.revalidate = (sessionId, timeoutMs) => {
        const isAlive = revalidate(sessionId, timeoutMs);
        return replica.tree.sessions.has(sessionId)
          ? Promise.resolve(true)
          : isAlive;
      };
    },
  }),
  /is shown .* after/,
  30,
);

finds(
  "a transaction is left out by one server in a while",
  () => {
    let count = 0;
    return {
      store: (store) => {
        const { apply } = store;
        store.apply = (proposal) => {
          const { context } = proposal;
          return ++count % 500 === 0
            ? apply.call(store, {
              ...proposal,
              txn: { kind: "error", err: -1 },
            })
            : apply.call(store, { ...proposal, context });
        };
      },
    };
  },
  /another tree|reads .* where it is/,
);

/** Reports an epoch as written at once, but never writes it to disk. */
function forgetfulEpochs(epochs: Epochs): Epochs {
  let { accepted, current } = epochs;
  return {
    failure: null,
    get accepted() {
      return accepted;
    },
    get current() {
      return current;
    },
    accept: (epoch: bigint) => {
      accepted = epoch;
      return Promise.resolve();
    },
    enter: (epoch: bigint) => {
      current = epoch;
      return Promise.resolve();
    },
  } as Partial<Epochs> as Epochs;
}

/** Late timers do not notice that they are late, and do not yield to other work. */
function impatientClock(clock: Clock): Clock {
  let assumedMs: number | null = null;
  return {
    wallMs: () => clock.wallMs(),
    monotonicMs: () => assumedMs ?? clock.monotonicMs(),
    afterOthers: (run) => {
      assumedMs = null;
      run();
    },
    after: (delayMs, run) => {
      const dueMs = clock.monotonicMs() + delayMs;
      return clock.after(delayMs, () => {
        assumedMs = dueMs;
        try {
          run();
        } finally {
          assumedMs = null;
        }
      });
    },
  };
}
