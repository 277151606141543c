// The library's contract: after `close`, a client holds nothing, whatever its connections were doing.

import { setTimeout as sleep } from "node:timers/promises";
import * as kq from "../../../library.ts";
import { type Cell, type Peers, SETTLE_MS } from "./cell.ts";

type Config = Readonly<Record<string, string>>;

interface Client {
  readonly client: object;
  /** Resolves after a round trip to the broker. */
  work(): Promise<unknown>;
  close(): Promise<unknown> | void;
}

/** Has a record; the producers write to another topic. */
export const INPUT = "input";
export const OUTPUT = "output";
const SOON = { timeoutMs: 200 };
/** More than a write takes at once. */
const VALUE = new Uint8Array(400_000);

async function untilRecords(
  consumer: { poll(timeoutMs: number): Promise<readonly unknown[]> },
): Promise<void> {
  while ((await consumer.poll(60_000)).length === 0);
}

function groupConsumer(config: Config, id: string, protocol: string): Client {
  const client = kq.createGroupConsumer({
    ...config,
    "group.id": id,
    "group.protocol": protocol,
    "auto.offset.reset": "earliest",
  });
  client.subscribe([INPUT]);
  return {
    client,
    work: () => untilRecords(client),
    close: () => client.close(SOON),
  };
}

const CLIENTS: Readonly<
  Record<string, (config: Config, id: string, peers: Peers) => Client>
> = {
  "admin"(config) {
    const client = kq.createAdmin(config);
    return {
      client,
      work: () => client.listTopics(),
      close: () => client.close(),
    };
  },
  "producer"(config) {
    const client = kq.createProducer(config);
    return {
      client,
      work: () => client.send({ topic: OUTPUT, value: VALUE }),
      close: () => client.close(SOON),
    };
  },
  "transactional producer"(config, id) {
    const client = kq.createProducer({ ...config, "transactional.id": id });
    let begun: Promise<void> | undefined;
    return {
      client,
      async work() {
        await (begun ??= client.initTransactions().then(() =>
          client.beginTransaction()
        ));
        await client.send({ topic: OUTPUT, value: "x" });
      },
      close: () => client.close(SOON),
    };
  },
  "consumer"(config) {
    const client = kq.createConsumer(config);
    client.assign([{ topic: INPUT, partition: 0 }]);
    client.seekToBeginning();
    return {
      client,
      work: () => untilRecords(client),
      close: () => client.close(),
    };
  },
  "classic group consumer": (config, id) =>
    groupConsumer(config, id, "classic"),
  "KIP-848 group consumer": (config, id) =>
    groupConsumer(config, id, "consumer"),
  "share consumer"(config, id) {
    const client = kq.createShareConsumer({ ...config, "group.id": id });
    client.subscribe([INPUT]);
    // A new share group starts at the end, so this poll ends with a fetch in flight.
    return {
      client,
      work: () => client.poll(2 * SETTLE_MS),
      close: () => client.close(SOON),
    };
  },
  "stream application"(config, id, { folder }) {
    const builder = kq.streamsBuilder({
      key: kq.serdes.string,
      value: kq.serdes.string,
    });
    let onRecord = (): void => {};
    const read = new Promise<void>((resolve) => onRecord = resolve);
    builder.stream(INPUT).forEach(() => onRecord());
    const client = kq.createStreams(builder.build(), {
      ...config,
      "application.id": id,
      "state.dir": folder,
      // Its close waits this long for a commit. Its start has the same limit, while hundreds of clients connect.
      "default.api.timeout.ms": "15000",
    }, { onWarning() {}, onState() {} });
    let started: Promise<unknown> | undefined;
    return {
      client,
      work: () => (started ??= client.start()).then(() => read),
      // A last commit may fail, and a failure that is never read sets the exit code.
      close: () => client.close().then(() => client.failure),
    };
  },
};

interface State {
  readonly port: (peers: Peers, kind: "plain" | "tls") => number;
  readonly config?: (peers: Peers, isTls: boolean) => Config;
  readonly reach: (
    client: Client,
    untilCut: () => Promise<void>,
  ) => Promise<unknown>;
}

/** The call fails at the close. */
async function getStuck({ work }: Client): Promise<void> {
  work().catch(() => {});
  await sleep(SETTLE_MS);
}

const toBroker: State["port"] = ({ broker }, kind) => broker[kind];

const STATES: Readonly<Record<string, State>> = {
  "in backoff": {
    port: ({ closedPort }) => closedPort,
    config: () =>
      Object.fromEntries(
        [
          "retry.backoff",
          "retry.backoff.max",
          "reconnect.backoff",
          "reconnect.backoff.max",
        ].map((name) => [`${name}.ms`, "20000"]),
      ),
    reach: getStuck,
  },
  "connecting": { port: ({ unreachable }) => unreachable, reach: getStuck },
  "in the TLS handshake or ApiVersions": {
    port: ({ silent }) => silent.plain,
    reach: getStuck,
  },
  "in the proxy's handshake": {
    port: toBroker,
    config: ({ silent }) => ({
      "proxy.url": `socks5://127.0.0.1:${silent.plain}`,
    }),
    reach: getStuck,
  },
  "waiting for a token": {
    port: ({ broker }, kind) => broker.sasl[kind],
    config: ({ silent }, isTls) => ({
      "security.protocol": isTls ? "SASL_SSL" : "SASL_PLAINTEXT",
      "sasl.mechanism": "OAUTHBEARER",
      "sasl.oauthbearer.token.endpoint.url":
        `http://127.0.0.1:${silent.plain}/token`,
      "sasl.jaas.config":
        'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId="a" clientSecret="b";',
    }),
    reach: getStuck,
  },
  "after a response": { port: toBroker, reach: ({ work }) => work() },
  "with a request in flight on a cut link": {
    port: toBroker,
    async reach(client, untilCut) {
      await client.work();
      await untilCut();
      await getStuck(client);
    },
  },
};

export function clientCells(peers: Peers): Cell[] {
  const tls = {
    "security.protocol": "SSL",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.certificates": peers.authority,
  };
  const proxy = { "proxy.url": `socks5://127.0.0.1:${peers.socksProxy}` };
  const transports: Record<string, Config> = {
    "plaintext": {},
    "TLS": tls,
    "SOCKS5": proxy,
    "TLS through SOCKS5": { ...tls, ...proxy },
  };
  return Object.entries(STATES).flatMap(([state, { port, config, reach }]) =>
    Object.entries(CLIENTS).flatMap(([kind, create]) =>
      Object.entries(transports).map(([transport, settings]): Cell => ({
        name: `${kind}, ${transport}, ${state}`,
        async run(untilCut) {
          const isTls = transport.startsWith("TLS");
          const client = create(
            {
              "bootstrap.servers": `127.0.0.1:${
                port(peers, isTls ? "tls" : "plain")
              }`,
              ...settings,
              ...config?.(peers, isTls),
            },
            crypto.randomUUID(),
            peers,
          );
          await reach(client, untilCut);
          // A close may report records that were not sent.
          await client.close()?.catch(() => {});
          return client.client;
        },
      }))
    )
  );
}
