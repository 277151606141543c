// The system tests of Kafka Streams 3.9.1, as published on Maven Central. Each generates
// an application's input, and verifies its output.

import {
  cacheDirectory,
  kafkaClassPath,
  runMaven,
} from "../../harness/java/apache_kafka.ts";

const JAR = "org.apache.kafka:kafka-streams:3.9.1:jar:test";
export const PACKAGE = "org.apache.kafka.streams.tests";

interface Judge {
  readonly main: string;
  /** The file of kq's application. */
  readonly application: string;
  readonly topics: readonly string[];
  /** The arguments that make it feed the application. */
  feed(properties: string, broker: string): string[];
  /** For a test that feeds until it is stopped: its second run, and what must be read before. */
  readonly afterwards?: {
    readonly command: string;
    readonly inputs: readonly string[];
  };
  /** Its output on success. */
  readonly content: RegExp;
}

const EOS = {
  main: "StreamsEosTest",
  topics: ["data", "echo", "min", "sum", "repartition", "max", "cnt"],
  feed: (properties: string) => [properties, "run"],
  content: /^ALL-RECORDS-DELIVERED$/m,
};

export const JUDGES: Readonly<Record<string, Judge>> = {
  plain: {
    ...EOS,
    application: "eos_plain_topology.ts",
    afterwards: { command: "verify", inputs: ["data"] },
  },
  complex: {
    ...EOS,
    application: "eos_topology.ts",
    afterwards: { command: "verify-complex", inputs: ["data", "repartition"] },
  },
  smoke: {
    main: "StreamsSmokeTest",
    application: "smoke_topology.ts",
    topics: [
      ...["data", "fk", "echo", "min", "max", "dif", "sum", "cnt", "avg"],
      ...["tagg", "min-raw", "min-suppressed", "sws-raw", "sws-suppressed"],
    ],
    feed: EOS.feed,
    content: /^SUCCESS$/m,
  },
  relational: {
    main: "RelationalSmokeTest",
    application: "relational_topology.ts",
    topics: ["article", "comment"].flatMap((
      what,
    ) => [`in-${what}`, `out-augmented-${what}`]),
    feed: (_properties, broker) => ["driver", broker],
    content: /Smoke test complete: passed/,
  },
};

export async function judgePath(): Promise<string> {
  const classPath = await kafkaClassPath();
  const directory = `${cacheDirectory()}/kafka-streams-test-3.9.1`;
  const fetched = classPath !== null &&
    await runMaven([
      "dependency:copy",
      `-Dartifact=${JAR}`,
      `-DoutputDirectory=${directory}`,
    ]);
  if (!fetched) throw new Error("the judge takes Java and Maven");
  return `${directory}/*:${classPath}`;
}
