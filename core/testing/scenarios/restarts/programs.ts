// The commands and library clients that run without an end, and how each shows that it works.

import { createConsumer } from "../../../client/consumer.ts";
import { createGroupConsumer } from "../../../client/group_consumer.ts";
import { createProducer } from "../../../client/producer.ts";
import { createShareConsumer } from "../../../client/share/share_consumer.ts";
import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { httpClient } from "../../../platform/http/http_client.ts";
import { HttpRegistry } from "../../../processing/schemas/registry/http_registry.ts";
import {
  type RegistrySerde,
  schemaRegistry,
} from "../../../processing/schemas/registry/serdes.ts";
import { serdes, streamsBuilder } from "../../../processing/streams/mod.ts";
import { createStreams } from "../../../processing/streams/runtime/streams.ts";
import { FakeProcess } from "../../fakes/fake_process.ts";
import {
  CLIENT,
  NO_TLS,
  REGISTRY,
  type Round,
  schemaOf,
  type Site,
} from "./site.ts";
import { MemoryDatabases } from "../../fixtures/memory_databases.ts";

export interface Program {
  /** Resolves with the reason if the program ends. */
  readonly ended: Promise<string>;
  /** Gives it a round's record, if it does not read that from a topic. */
  readonly feed?: (round: Round) => void;
  /** Text that contains the name of each round that it has handled. */
  readonly evidence: (round: Round) => Promise<string> | string;
}

type Starter = (site: Site) => Program;

/** Standard input that a test writes to. */
class Pipe extends FakeProcess {
  #next = Promise.withResolvers<string>();

  write(line: string): void {
    this.#next.resolve(`${line}\n`);
  }

  override async readStdin(target: Uint8Array): Promise<number> {
    const bytes = encodeUtf8(await this.#next.promise);
    this.#next = Promise.withResolvers();
    target.set(bytes);
    return bytes.length;
  }
}

/** @param evidence By default, what the command has printed. */
function command(
  line: string,
  evidence?: (
    site: Site,
    round: Round,
    stdout: string,
  ) => Promise<string> | string,
): [string, Starter] {
  return [line, (site) => {
    const process = new Pipe({
      env: { KQ_BOOTSTRAP_SERVER: "b1:9092", KQ_ZOOKEEPER: "zk:2181" },
    });
    const { ended } = site.start(line, process);
    return {
      ended: ended.then((code) => `exit code ${code}: ${process.stderr}`),
      feed: (name) => process.write(JSON.stringify({ name })),
      evidence: (round) =>
        evidence?.(site, round, process.stdout) ?? process.stdout,
    };
  }];
}

const recordsOf = (words: string) => (site: Site) =>
  site.kq(`consume ${words} --until-end`);

/** For a command that prints no records: new output is the evidence. */
function printsMore(): NonNullable<Parameters<typeof command>[1]> {
  let knownLength = 0;
  return (_site, round, stdout) => {
    const hasGrown = stdout.length > knownLength;
    knownLength = stdout.length;
    return hasGrown ? round : "";
  };
}

const BROKER = "--bootstrap-server b1:9092";
const REMOTE = `--schema-registry ${REGISTRY}`;

/** By command line. */
export const commandPrograms = (): [string, Starter][] => [
  command("consume plain"),
  command("consume -r plai."),
  command("consume plain --group classic"),
  command("consume plain --group kip848 -X group.protocol=consumer"),
  command("consume plain --share --group shared --from-beginning"),
  command("consume avro --decode value"),
  command(`consume avro --decode value ${REMOTE}`),
  command(`consume avro --decode auto --group decoding ${REMOTE}`),
  command("produce piped", recordsOf("piped")),
  command(
    `produce encoded --schema /row.avsc ${REMOTE}`,
    recordsOf("encoded --decode value"),
  ),
  command("queue work plain --group jobs --from-beginning -- cat"),
  command("sql select~name~from~plain -o ndjson"),
  command("sql select~name~from~avro -o ndjson"),
  command(`sql select~name~from~avro -o ndjson ${REMOTE}`),
  command(
    "mirror start --from east=b1:9092 --to west=west:9092 --topics plain",
    recordsOf("plain -b west:9092"),
  ),
  command(
    "backup create --to /backups --topic plain --follow",
    recordsOf("plain --backup /backups"),
  ),
  command("cluster events --follow", printsMore()),
  command("top", printsMore()),
  command("zk watch -r /brokers", printsMore()),
  command(`kafka-console-consumer.sh ${BROKER} --topic plain --from-beginning`),
  command(
    `kafka-console-share-consumer.sh ${BROKER} --topic plain --group scripted`,
  ),
  command(
    `kafka-console-producer.sh ${BROKER} --topic scripted`,
    recordsOf("scripted"),
  ),
];

/** As `createSchemaRegistry` builds it, with the default of `default.api.timeout.ms`. */
function registrySerde(
  { host }: Site,
  schema?: string,
): RegistrySerde<{ name: string }> {
  const registry = new HttpRegistry(
    [new URL(REGISTRY)],
    httpClient(host.net, NO_TLS),
    host.clock,
  );
  return schemaRegistry(registry, host.clock, 60_000).serde({ schema });
}

/** A program that passes what it reads to `see`. */
function reader(
  loop: (site: Site, see: (text: string) => void) => Promise<void>,
): Starter {
  return (site) => {
    let seen = "";
    const ended = loop(site, (text) => seen += text).then(
      () => "it has returned",
      String,
    );
    return { ended, evidence: () => seen };
  };
}

const groupConsumer = (protocol: string) =>
  reader(async (site, see) => {
    const serde = registrySerde(site);
    const consumer = createGroupConsumer(site.host, {
      ...CLIENT,
      "group.id": `library-${protocol}`,
      "group.protocol": protocol,
      "auto.offset.reset": "earliest",
    });
    consumer.subscribe("avro");
    for await (const { value } of consumer) {
      see((await serde.deserialize(value))!.name);
    }
  });

/** By the library's function. */
export const libraryPrograms = (): [string, Starter][] => [
  ["createGroupConsumer classic", groupConsumer("classic")],
  ["createGroupConsumer KIP-848", groupConsumer("consumer")],
  [
    "createConsumer",
    reader(async ({ host }, see) => {
      const consumer = createConsumer(host, CLIENT);
      consumer.assign([{ topic: "plain", partition: 0 }]);
      consumer.seekToBeginning();
      for (;;) {
        for (const { records } of await consumer.poll(1000)) {
          for (const { value } of records) see(decodeUtf8(value!));
        }
      }
    }),
  ],
  [
    "createShareConsumer",
    reader(async ({ host }, see) => {
      const consumer = createShareConsumer(host, {
        ...CLIENT,
        "group.id": "library-share",
      });
      consumer.subscribe(["plain"]);
      for await (const { value } of consumer) see(decodeUtf8(value!));
    }),
  ],
  ["createProducer", (site) => {
    const producer = createProducer(site.host, CLIENT);
    const failed = Promise.withResolvers<string>();
    const send = async (name: Round) => {
      const value = await registrySerde(site, schemaOf(name)).serialize(
        "sent",
        { name },
      );
      await producer.send({ topic: "sent", value });
    };
    return {
      ended: failed.promise,
      feed: (name) =>
        void send(name).catch((error) => failed.resolve(String(error))),
      evidence: () => recordsOf("sent --decode value")(site),
    };
  }],
  ["createStreams", (site) => {
    const builder = streamsBuilder({
      key: serdes.string,
      value: serdes.string,
    });
    builder.stream("avro", { value: registrySerde(site) }).mapValues((row) =>
      row!.name
    ).to("streamed", { value: serdes.string });
    const streams = createStreams(
      { ...site.host, databases: new MemoryDatabases() },
      builder.build(),
      { ...CLIENT, "application.id": "copy" },
    );
    return {
      ended: streams.start().then(() => new Promise<string>(() => {}), String),
      evidence: () => recordsOf("streamed")(site),
    };
  }],
];
