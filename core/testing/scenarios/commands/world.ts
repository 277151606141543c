// A simulated cluster with ACLs and some data, and a terminal that runs commands against it.
//
// Each topic has partitions 0 and 1 on brokers 1 and 2, and partition 2 on brokers 3 and 5.
// Broker 4 is the only group and transaction coordinator.

import { equal } from "node:assert/strict";
import { commands } from "../../../../commands/mod.ts";
import { kafkaScripts } from "../../../../commands/kafka_scripts/mod.ts";
import {
  type Connection,
  type Host,
  sleep,
} from "../../../platform/host/host.ts";
import { run } from "../../../tools/cli/run.ts";
import { FakeProcess } from "../../fakes/fake_process.ts";
import { startZnodeServer } from "../../fakes/znode_server.ts";
import { BrokerWorld } from "../../fixtures/broker_world.ts";
import type { CommandResult } from "../../fixtures/command_world.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { type SimHost, simHost } from "../../sim/host.ts";
import type { CommandEntry } from "../../../tools/cli/command.ts";
import { altered } from "../../altered.ts";

export const ALL_COMMANDS = [...commands, ...kafkaScripts];
export const LAYOUT = "--replica-assignment 1:2,2:1,3:5";
export const USERS = ["admin", "stranger", "tenant", "operator"] as const;

export interface RunOptions {
  readonly user?: typeof USERS[number];
  readonly process?: FakeProcess;
  readonly stdin?: string;
  /** Runs before each write to the network, which waits for it. */
  readonly beforeWrite?: () => Promise<void>;
}

const BROKER_IDS = [1, 2, 3, 4, 5];
const SETTINGS = {
  "zookeeper.session.timeout.ms": 4000,
  "inter.broker.listener.name": "PLAINTEXT",
  "sasl.enabled.mechanisms": "PLAIN",
  "listener.name.sasl_plaintext.plain.sasl.jaas.config":
    `org.apache.kafka.common.security.plain.PlainLoginModule required ${
      USERS.map((user) => `user_${user}="pw"`).join(" ")
    };`,
  "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
  "super.users": "User:admin;User:ANONYMOUS",
  "auto.create.topics.enable": "false",
  "auto.leader.rebalance.enable": "false",

  "group.initial.rebalance.delay.ms": 0,
  "offsets.topic.num.partitions": 1,
  "offsets.topic.replication.factor": 1,
  "transaction.state.log.num.partitions": 1,
  "transaction.state.log.replication.factor": 1,
  "transaction.state.log.min.isr": 1,
  "replica.fetch.wait.max.ms": 900,
};

export class CommandCluster {
  readonly terminal = simHost(1, {
    name: "user",
    network: { splitProbability: 0, latencyMs: [1, 1] },
  });
  readonly brokers = new BrokerWorld(
    this.#machine("zk", 10),
    BROKER_IDS.map((id) => this.#machine(`b${id}`, 10 + id)),
    (id) => ({
      ...SETTINGS,
      listeners: `PLAINTEXT://b${id}:9092,SASL_PLAINTEXT://b${id}:9093`,
    }),
  );

  /** Runs a test on a new cluster. */
  static async run<T>(
    test: (cluster: CommandCluster) => Promise<T>,
  ): Promise<T> {
    await loadLazyModules();
    const cluster = new CommandCluster();
    return await cluster.terminal.run(async () => {
      await cluster.#start();
      return await test(cluster);
    });
  }

  /** Runs a command line, whose words are separated by spaces. */
  async attempt(
    line: string,
    options: RunOptions = {},
  ): Promise<CommandResult> {
    const {
      user = "admin",
      stdin,
      process = new FakeProcess({ stdin }),
      beforeWrite,
    } = options;
    const words = line.split(" ");
    const { flags } = (await commandOf(line).load()).default;
    if ("command-config" in flags) {
      words.push(`--command-config=/${user}.properties`);
    } else if ("zookeeper" in flags) words.push("--zookeeper=zk:2181");
    if ("X" in flags) words.push("--timeout=3s");
    const host = beforeWrite
      ? watchingWrites(this.terminal.host, beforeWrite)
      : this.terminal.host;
    const exitCode = await run(words, { host, process, table: ALL_COMMANDS });
    return { exitCode, stdout: process.stdout, stderr: process.stderr };
  }

  /** Runs a command line that must succeed, and returns its output. */
  async kq(line: string, stdin?: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.attempt(line, { stdin });
    equal(exitCode, 0, `kq ${line}: ${stderr}`);
    return stdout;
  }

  /** Creates a topic, and writes records with the key `k` to each partition. */
  async fill(
    topic: string,
    values: readonly string[] = ["a", "b", "c"],
    flags = "",
  ): Promise<void> {
    await this.kq(`topic create ${topic} ${LAYOUT}${flags}`);
    const lines = [0, 1, 2].flatMap((partition) =>
      values.map((value) => JSON.stringify({ partition, key: "k", value }))
    );
    await this.kq(`produce ${topic} -i ndjson`, lines.join("\n"));
  }

  /** Elects the other replica of a topic's partition 1, if the topic exists. */
  async changeLeader(topic: string): Promise<void> {
    const state = this.brokers.broker(1).broker.cluster.image.topics.get(topic)
      ?.partitions[1];
    if (state === undefined) return;
    const partitions = [{
      topic,
      partition: 1,
      replicas: state.replicas.toReversed(),
    }];
    await this.attempt("reassign execute -", {
      stdin: JSON.stringify({ partitions }),
    });
  }

  writeFile(path: string, text: string): void {
    const file = this.terminal.host.disk.open(path, "create");
    file.writeAt(new TextEncoder().encode(text), 0);
    file.close();
  }

  /** Kills brokers, and waits until the others have taken over. */
  async kill(ids: readonly number[]): Promise<void> {
    for (const id of ids) this.brokers.kill(id);
    await this.sleep(8000);
  }

  async restart(ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.brokers.start(id)));
    await this.sleep(8000);
  }

  async startEnsemble(): Promise<void> {
    await startZnodeServer(this.brokers.zk.host, {
      name: "zk",
      port: 2181,
      directory: "/zk",
      tickMs: 2000,
    });
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.terminal.host.clock, ms);
  }

  #machine(name: string, seed: number): SimHost {
    return simHost(seed, {
      name,
      loop: this.terminal.loop,
      net: this.terminal.net,
    });
  }

  async #start(): Promise<void> {
    await this.startEnsemble();
    // Broker 1 is the controller.
    for (const id of BROKER_IDS) await this.brokers.start(id);
    await this.brokers.untilAll(({ broker }) =>
      broker.cluster.image.brokers.size === BROKER_IDS.length
    );
    for (
      const [name, id] of [["__consumer_offsets", 4], [
        "__transaction_state",
        4,
      ], ["_schemas", 3]] as const
    ) {
      await this.brokers.broker(1).broker.cluster.createTopic({
        name,
        assignments: new Map([[0, [id]]]),
        config: new Map([["cleanup.policy", "compact"]]),
      });
    }
    for (const user of USERS) {
      this.writeFile(
        `/${user}.properties`,
        `bootstrap.servers=b1:9093\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=${user}\nsasl.password=pw\n`,
      );
    }
  }
}

/** The row of the command table that a command line runs. */
export function commandOf(line: string): CommandEntry {
  return ALL_COMMANDS.filter(({ name }) => `${line} `.startsWith(`${name} `))
    .sort((a, b) => b.name.length - a.name.length)[0];
}

function watchingWrites(host: Host, beforeWrite: () => Promise<void>): Host {
  const watched = (connection: Connection): Connection => ({
    peer: connection.peer,
    local: connection.local,
    certificate: connection.certificate,
    read: (target) => connection.read(target),
    write: (source) => beforeWrite().then(() => connection.write(source)),
    close: () => connection.close(),
  });
  return {
    ...host,
    net: altered(host.net, {
      connect: (address, options) =>
        host.net.connect(address, options).then(watched),
    }),
  };
}
