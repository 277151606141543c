// Apache Kafka's AclCommand, and its ConfigCommand for quotas, as a user would type them.
// Their output on kq is compared line by line with that on Apache Kafka.

import { toolArgs } from "../../harness/java/apache_kafka.ts";
import type { Cell } from "../report/cell.ts";

const ACLS = "kafka.admin.AclCommand";
const CONFIGS = "kafka.admin.ConfigCommand";
/** The ACLs of the setup client and of the clients under test. */
const OTHERS = /127\.0\.0\.1|0:0:0:0:0:0:0:1/;

const LINES: readonly (readonly [mainClass: string, args: string])[] = [
  [ACLS, "--add --allow-principal User:alice --operation Write --topic tool"],
  [ACLS, "--add --allow-principal User:bob --producer --topic tool-made"],
  [
    ACLS,
    "--add --allow-principal User:carol --consumer --topic to --group app- --resource-pattern-type prefixed",
  ],
  [
    ACLS,
    "--add --deny-principal User:* --deny-host 10.0.0.9 --operation All --transactional-id pay",
  ],
  [ACLS, "--list"],
  [ACLS, "--list --topic tool"],
  [ACLS, "--list --topic tool --resource-pattern-type match"],
  [ACLS, "--list --principal User:carol"],
  [
    ACLS,
    "--remove --force --allow-principal User:alice --operation Write --topic tool",
  ],
  [ACLS, "--remove --force --topic tool-made"],
  [ACLS, "--list --topic tool-made --resource-pattern-type any"],
  [
    CONFIGS,
    "--alter --entity-type users --entity-name alice --add-config producer_byte_rate=1000,request_percentage=50",
  ],
  [
    CONFIGS,
    "--alter --entity-type users --entity-name alice --entity-type clients --entity-default --add-config consumer_byte_rate=2000",
  ],
  [
    CONFIGS,
    "--alter --entity-type ips --entity-default --add-config connection_creation_rate=1000",
  ],
  [
    CONFIGS,
    "--alter --entity-type clients --entity-name c --add-config nonsense=1",
  ],
  [CONFIGS, "--describe --entity-type users"],
  [CONFIGS, "--describe --entity-type users --entity-type clients"],
  [CONFIGS, "--describe --entity-type ips --entity-default"],
  [
    CONFIGS,
    "--alter --entity-type users --entity-name alice --delete-config producer_byte_rate",
  ],
  [CONFIGS, "--describe --entity-type users --entity-name alice"],
];

/** The tools' output, by command line; the order of lines is unspecified. */
export async function toolResults(
  classPath: string,
  port: number,
): Promise<Map<string, string[]>> {
  const responses = new Map<string, string[]>();
  for (const [mainClass, text] of LINES) {
    const args = [
      "--bootstrap-server",
      `127.0.0.1:${port}`,
      ...text.split(" "),
    ];
    responses.set(
      `${mainClass} ${text}`,
      await toolLines(classPath, mainClass, args),
    );
  }
  return responses;
}

/** The exit code of one call, and its lines in alphabetical order. */
export async function toolLines(
  classPath: string,
  mainClass: string,
  args: readonly string[],
): Promise<string[]> {
  const { code, stdout, stderr } = await new Deno.Command("java", {
    args: ["-XX:TieredStopAtLevel=1", ...toolArgs(classPath, mainClass, args)],
    stdin: "null",
  }).output();
  const lines = [stdout, stderr].map((each) => new TextDecoder().decode(each))
    .join("\n").split("\n").map((line) => line.trim())
    .filter((line) =>
      line !== "" && !OTHERS.test(line) && !line.startsWith("at ")
    );
  return [`${code}`, ...lines.sort()];
}

/** Checks that the tools' output is the same on Apache Kafka and on kq. */
export function compareTools(
  names: string,
  [kafka, kq]: readonly ReadonlyMap<string, readonly string[]>[],
  progress: (text: string) => void,
): Omit<Cell, "client"> {
  const different = [...kafka].filter(([line, said]) =>
    said.join("\n") !== kq.get(line)?.join("\n")
  );
  for (const [line, said] of different) {
    progress(`  ${line}`);
    progress(`    kafka ${said.join(" | ")}`);
    progress(`    kq    ${kq.get(line)?.join(" | ")}`);
  }
  return {
    feature: `${kafka.size} calls of ${names}`,
    outcome: different.length === 0 ? "pass" : "fail",
    reason: different.map(([line]) => line).join(", "),
  };
}
