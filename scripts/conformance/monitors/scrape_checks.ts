// Prometheus' own checker and exporters, against kq. The values that an exporter gets by
// JMX or by Kafka's protocol must match /metrics.

import { deepEqual, match, ok } from "node:assert/strict";
import { parse } from "yaml";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { shapesOf } from "../../../core/testing/fixtures/samples.ts";
import { goTool, unpackedTool } from "../../harness/install/install.ts";
import { monitorsClassPath } from "../../harness/java/apache_kafka.ts";
import { UnavailableError } from "../../harness/unavailable.ts";
import {
  type Check,
  javaArgs,
  metricsAt,
  output,
  RECORD_COUNT,
  samplesAt,
  type Stage,
} from "./stage.ts";

/** Metrics that change over time, or by being scraped. */
const RESTLESS = /rate|idle|_time|quantile|linux_disk|socket_?server/i;

/** Excludes request rates, which collide because Confluent's rules drop the version. */
const OF_MBEANS = /^kafka_(?!\w+_requestspersec_\w+rate)/;

/** promtool's complaints about the spelling that dashboards expect. */
const KAFKAS_SPELLING =
  /not 'camelCase'|_ms metric names should not contain abbreviated units/;

export const promtool: Check = async (stage) => {
  const tool = await unpackedTool("promtool", ["promtool", "prometheus"]);
  const remarks = async (port: number, query: string) => {
    const file = stage.file("metrics", [await metricsAt(port, query)]);
    // Exit code 3 means style warnings only.
    const said = await output("sh", [
      "-c",
      '"$0" check metrics <"$1" 2>&1 || [ $? = 3 ]',
      tool,
      file,
    ]);
    return said.split("\n").filter((line) => line !== "");
  };
  deepEqual(await remarks(stage.broker.http, "case=snake"), []);
  deepEqual(await remarks(stage.coordinator.http, ""), []);
  for (const query of ["", "case=keep", "names=confluent", "names=kminion"]) {
    const others = (await remarks(stage.broker.http, query))
      .filter((line) => !KAFKAS_SPELLING.test(line));
    deepEqual(others, [], query);
  }
};

/** Runs an exporter, and checks that all its selected samples are in /metrics. Returns those. */
async function compared(
  stage: Stage,
  query: string,
  wanted: RegExp,
  command: (port: number) => string[],
) {
  const port = freePorts();
  await using _exporter = stage.start("exporter", command(port));
  await metricsAt(port);
  const before = await samplesAt(stage.broker.http, query);
  const theirs = [...await samplesAt(port)].filter(([key]) => wanted.test(key));
  const after = await samplesAt(stage.broker.http, query);
  // Since 1.0, jmx_exporter adds this suffix to each counter's name, regardless of its
  // rule.
  const reported = new Map(
    theirs.map((
      [key, value],
    ) => [key.replace("_count_total", "_count"), value]),
  );
  const different = [...reported].filter(([key, value]) => {
    const ours = [before.get(key), after.get(key)].filter((each) =>
      each !== undefined
    );
    return RESTLESS.test(key)
      ? ours.length === 0
      : !(value >= Math.min(...ours) && value <= Math.max(...ours));
  });
  ok(
    different.length === 0,
    different.map(([key, value]) => `${key} ${value}, kq ${after.get(key)}`)
      .join("\n"),
  );
  ok(reported.size > 10, `only ${reported.size} samples`);
  return [...reported.keys()];
}

/** The default dialect, as rules for MBeans with a `name` and up to two more keys. */
function ownRules() {
  const forms = [
    ["Percent", "(?:Value|MeanRate)", "_percent", "GAUGE"],
    ["PerSec", "Count", "_total", "COUNTER"],
    ["", "Value", "", "GAUGE"],
    ["", "Count", "_count", "UNTYPED"],
    ["", "(?<q>\\d+)thPercentile", "", "GAUGE"],
  ];
  const tag = "(?:, (\\w+)=([^,]+))?";
  const rules = forms.map(([end, attribute, suffix, type]) => ({
    pattern:
      `^(kafka[\\w.]+)<type=(\\w+), name=(?!Acceptor)([\\w-]+)${end}${tag}${tag}><>${attribute}:`,
    name: `$1_$2_$3${suffix}`,
    type,
    labels: {
      $4: "$5",
      $6: "$7",
      ...attribute.includes("<q>") && { quantile: "0.${q}" },
    },
  }));
  return { lowercaseOutputName: true, rules };
}

/** @param file The rules file; `null` for the project's own. */
export function jmxExporter(
  dialect: string,
  file: string | null,
  isRecorded: boolean,
): Check {
  return async (stage) => {
    const config = stage.file("rules.yaml", [JSON.stringify({
      ...file === null ? ownRules() : parse(Deno.readTextFileSync(file)),
      startDelaySeconds: 0,
      hostPort: `127.0.0.1:${stage.broker.jmx}`,
    })]);
    const classPath = await monitorsClassPath();
    const keys = await compared(
      stage,
      `names=${dialect}`,
      OF_MBEANS,
      (port) => [
        "java",
        ...javaArgs(classPath, "io.prometheus.jmx.WebServer", [
          `127.0.0.1:${port}`,
          config,
        ]),
      ],
    );
    if (isRecorded) {
      Deno.writeTextFileSync(
        `testdata/monitoring/jmx_exporter_${dialect}.txt`,
        [...shapesOf(keys), ""].join("\n"),
      );
    }
    return `${keys.length} samples`;
  };
}

async function onPath(name: string): Promise<string> {
  await output("which", [name]).catch(() =>
    Promise.reject(new UnavailableError(`no ${name} on PATH`))
  );
  return name;
}

export const kafkaExporter: Check = async (stage) => {
  const tool = await onPath("kafka_exporter");
  const keys = await compared(stage, "", /^kafka_(?!exporter)/, (port) => [
    tool,
    `--kafka.server=${stage.bootstrap}`,
    `--web.listen-address=127.0.0.1:${port}`,
  ]);
  ok(keys.some((key) => key.startsWith("kafka_consumergroup_lag{")));
  return `${keys.length} samples`;
};

export const kminion: Check = async (stage) => {
  const tool = await onPath("kminion");
  // Excludes its guess of the release, and its counts of its own connections.
  const wanted = /^kminion_kafka_(broker|topic|consumer)/;
  const keys = await compared(stage, "names=kminion", wanted, (port) => [
    "env",
    `KAFKA_BROKERS=${stage.bootstrap}`,
    "EXPORTER_HOST=127.0.0.1",
    `EXPORTER_PORT=${port}`,
    tool,
  ]);
  ok(keys.some((key) => key.includes("_topic_lag{")));
  return `${keys.length} samples`;
};

export const telegraf: Check = async (stage) => {
  const tool = await goTool("telegraf", [
    "-tags=custom,inputs.jolokia2_agent,inputs.prometheus",
    "github.com/influxdata/telegraf/cmd/telegraf@v1.38.4",
  ]);
  const [broker, coordinator] = [stage.broker, stage.coordinator].map((
    { http },
  ) => `http://127.0.0.1:${http}`);
  const metric = (name: string, mbean: string, ...rest: string[]) => [
    "[[inputs.jolokia2_agent.metric]]",
    `name = "${name}"`,
    `mbean = "${mbean}"`,
    ...rest,
  ];
  const config = stage.file("telegraf.conf", [
    "[[inputs.prometheus]]",
    `urls = ["${broker}/metrics"]`,
    "[[inputs.jolokia2_agent]]",
    `urls = ["${broker}/jolokia", "${coordinator}/jolokia"]`,
    ...metric(
      "topic",
      "kafka.server:name=*,topic=*,type=BrokerTopicMetrics",
      'field_prefix = "$1."',
      'tag_keys = ["topic"]',
    ),
    ...metric(
      "controller",
      "kafka.controller:name=ActiveControllerCount,type=KafkaController",
      'paths = ["Value"]',
    ),
    ...metric(
      "heap",
      "java.lang:type=Memory",
      'paths = ["HeapMemoryUsage/used"]',
    ),
    ...metric(
      "zk",
      "org.apache.ZooKeeperService:name0=*",
      'paths = ["TickTime", "PacketsSent"]',
    ),
  ]);
  const said = await output(tool, ["--test", "--config", config]);
  match(
    said,
    new RegExp(
      `> topic,.*topic=orders .*MessagesInPerSec.Count=${RECORD_COUNT},`,
    ),
  );
  match(said, /> controller,.* Value=1 /);
  match(said, /> heap,.* HeapMemoryUsage.used=\d+ /);
  match(said, /> zk,.* PacketsSent=\d+,TickTime=3000 /);
  match(
    said,
    /> kafka_network_requestmetrics_totaltimems,.*request=Produce.* 0.5=.*count=[1-9]/,
  );
};

export const alertRules: Check = async () => {
  const tool = await unpackedTool("promtool", ["promtool", "prometheus"]);
  await output(tool, ["test", "rules", "deploy/monitoring/alerts_test.yaml"]);
};
