// One cluster with SASL and ACLs, as Apache Kafka's own tools change and see it.

import { freePort } from "../../harness/brokers/single_broker.ts";
import type { JavaTools } from "../../harness/java/java_tools.ts";
import { writeProperties } from "../../harness/properties.ts";

const SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule";
const TOOLS = {
  acls: "org.apache.kafka.tools.AclCommand",
  configs: "org.apache.kafka.tools.ConfigCommand",
  consume: "org.apache.kafka.tools.consumer.ConsoleConsumer",
  groups: "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
  offsets: "org.apache.kafka.tools.GetOffsetShell",
  produce: "org.apache.kafka.tools.ConsoleProducer",
  shareConsume: "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
  shareGroups: "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
  topics: "org.apache.kafka.tools.TopicCommand",
} as const;
/** The brokers' and the mirror's own topics and groups. */
const INTERNAL =
  /^(__(consumer_offsets|transaction_state|share_group_state)|kq-mirror\.|old\.checkpoints\.internal)/;
/** The console consumer cannot stop at the end of a topic, only after this much silence. */
const SILENCE_MS = 15_000;

type User = "admin" | "app";

export class MigrationSite {
  /** Without authentication, for the broker itself and for creating users. */
  readonly port = freePort();
  readonly address = `127.0.0.1:${freePort()}`;

  constructor(readonly tools: JavaTools, readonly work: string) {}

  brokerSettings(moreListeners = ""): Record<string, string> {
    const listeners =
      `PLAINTEXT://127.0.0.1:${this.port},SASL_PLAINTEXT://${this.address}`;
    return {
      "listeners": listeners + moreListeners,
      "advertised.listeners": listeners,
      "sasl.enabled.mechanisms": "SCRAM-SHA-256",
      "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config":
        `${SCRAM_MODULE} required;`,
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:ANONYMOUS;User:admin",
      "group.initial.rebalance.delay.ms": "0",
      "offsets.topic.num.partitions": "1",
      "transaction.state.log.num.partitions": "1",
      "share.coordinator.state.topic.num.partitions": "1",
      "share.coordinator.state.topic.replication.factor": "1",
      "share.coordinator.state.topic.min.isr": "1",
    };
  }

  clientSettings(user: User, prefix = ""): Record<string, string> {
    return {
      [`${prefix}bootstrap.servers`]: this.address,
      [`${prefix}security.protocol`]: "SASL_PLAINTEXT",
      [`${prefix}sasl.mechanism`]: "SCRAM-SHA-256",
      [`${prefix}sasl.jaas.config`]:
        `${SCRAM_MODULE} required username="${user}" password="${user}-secret";`,
    };
  }

  async createUser(user: User): Promise<void> {
    await this.tools.run(TOOLS.configs, [
      ...[
        "--bootstrap-server",
        `127.0.0.1:${this.port}`,
        "--alter",
        "--user",
        user,
      ],
      ...["--add-config", `SCRAM-SHA-256=[password=${user}-secret]`],
    ]);
  }

  /** Runs a tool that must succeed, and returns its lines. */
  async run(
    tool: keyof typeof TOOLS,
    line: string,
    user: User = "admin",
    stdin = "",
  ): Promise<string[]> {
    const file = `${this.work}/client.properties`;
    writeProperties(file, this.clientSettings(user));
    const args = [
      "--bootstrap-server",
      this.address,
      "--command-config",
      file,
      ...line.split(" "),
    ];
    const { code, out, err } = await this.tools.respond(
      TOOLS[tool],
      args,
      stdin,
    );
    const hasFailed = code !== 0 ||
      /Exception/.test(tool === "consume" ? "" : err + out);
    if (hasFailed) throw new Error(`${tool} ${line}: ${err}${out}`);
    return out.split("\n").map((each) => each.trim()).filter((each) =>
      each !== ""
    );
  }

  /** Everything that the tools show, by `KIND NAME` and then a part of that item. */
  async facts(hasSameOffsets: boolean): Promise<Map<string, string>> {
    const facts = new Map<string, string>();
    const topics = (await this.run("topics", "--list")).filter((name) =>
      !INTERNAL.test(name)
    );
    const addSettings = async (item: string, entity: string): Promise<void> => {
      for (
        const line of (await this.run("configs", `--describe --all ${entity}`))
          .slice(1)
      ) {
        const [, key, value] = /^(\S+?)=(\S*)/.exec(line)!;
        // These have no effect on a share group.
        if (key.startsWith("streams.")) continue;
        facts.set(`${item}: setting ${key}`, value);
      }
    };
    for (const topic of topics) {
      await addSettings(`topic ${topic}`, `--topic ${topic}`);
    }
    await addSettings("group settings shop.workers", "--group shop.workers");
    for (const line of await this.run("offsets", "--time latest")) {
      const [topic, partition, end] = line.split(":");
      if (topics.includes(topic)) {
        facts.set(
          `topic ${topic}: partition ${partition}`,
          hasSameOffsets ? end : "",
        );
      }
    }
    for (
      const [tool, kind] of [["groups", "group"], [
        "shareGroups",
        "share group",
      ]] as const
    ) {
      for (const line of await this.run(tool, "--describe --all-groups")) {
        const [, group, topic, partition, offset] =
          /^(\S+) +(\S+) +(\d+) +(\d+)/.exec(line) ?? [];
        if (group !== undefined && !INTERNAL.test(group)) {
          facts.set(
            `${kind} ${group}: ${topic}-${partition}`,
            hasSameOffsets ? offset : "",
          );
        }
      }
    }
    let resource = "";
    for (const line of await this.run("acls", "--list")) {
      if (line.startsWith("Current")) resource = line;
      else {facts.set(
          `ACL ${/name=(\S+),/.exec(resource)![1]}: ${resource} ${line}`,
          "",
        );}
    }
    for (
      const line of await this.run("configs", "--describe --entity-type users")
    ) {
      facts.set(
        `${line.startsWith("SCRAM") ? "user" : "quota"} ${
          /'(.*?)'/.exec(line)?.[1]
        }: ${line}`,
        "",
      );
    }
    // Streams deletes a repartition topic's records as it goes.
    const retained = topics.filter((topic) => !topic.endsWith("-repartition"));
    const fields = [
      "timestamp",
      "partition",
      "key",
      "headers",
      ...hasSameOffsets ? ["offset"] : [],
    ];
    const records = await this.run(
      "consume",
      `--include ${
        retained.join("|")
      } --from-beginning --isolation-level read_committed --timeout-ms ${SILENCE_MS} ` +
        fields.map((field) => `--formatter-property print.${field}=true`).join(
          " ",
        ),
    );
    for (const [record, copies] of Map.groupBy(records, String)) {
      facts.set(`record ${record}`, `${copies.length}`);
    }
    return facts;
  }
}
