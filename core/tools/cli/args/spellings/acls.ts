// The ACL flags of kafka-acls.sh. rpk has most of them too.

import {
  ANY,
  type Conflict,
  type FlagSpelling,
  type Line,
} from "./spelling.ts";

const tool = "Kafka";
const commands = ["acl add", "acl remove"];

/** kq would read any other type of principal as part of a user's name. */
const USER = /^(User:.+|[^:]+)$/;

const ADD = "acl --add --allow-principal User:bob";
const DENY = "acl --add --deny-principal User:bob";
const READ = "--operation Read --topic orders";

/** Without a host, Kafka removes only the ACL for all hosts, and kq those for any host. */
function principal(name: string, line: Line): string[] {
  return [
    "--principal",
    name,
    ...line.has("--host", "--allow-host", "--deny-host") ? [] : ["--host", "*"],
  ];
}

export const ACLS: readonly FlagSpelling[] = [
  {
    tool,
    commands,
    names: ["--allow-principal"],
    value: USER,
    to: principal,
    example: [`${ADD} ${READ}`, "acl add bob read --topic orders"],
  },
  {
    tool,
    commands,
    names: ["--deny-principal"],
    value: USER,
    to: (name, line) => [...principal(name, line), "--deny"],
    example: [`${DENY} ${READ}`, "acl add bob read --topic orders --deny"],
  },
  {
    tool,
    commands,
    names: ["--allow-host"],
    value: ANY,
    to: (host) => ["--host", host],
    example: [
      `${ADD} --allow-host 192.0.2.1 ${READ}`,
      "acl add bob read --topic orders --host 192.0.2.1",
    ],
  },
  {
    tool,
    commands,
    names: ["--deny-host"],
    value: ANY,
    to: (host) => ["--host", host],
    example: [
      `${DENY} --deny-host 192.0.2.1 ${READ}`,
      "acl add bob read --topic orders --deny --host 192.0.2.1",
    ],
  },
  {
    tool,
    commands,
    names: ["--resource-pattern-type"],
    value: /^(literal|prefixed)$/i,
    to: (type) => /^literal$/i.test(type) ? [] : ["--prefix"],
    example: [
      `${ADD} ${READ} --resource-pattern-type prefixed`,
      "acl add bob read --topic orders --prefix",
    ],
  },
  {
    tool,
    commands,
    names: ["--producer"],
    to: () =>
      ["write", "describe", "create"].flatMap((name) => ["--operation", name]),
    example: [
      `${ADD} --producer --topic orders`,
      "acl add bob write describe create --topic orders",
    ],
  },
];

const conflict = (
  when: Conflict["when"],
  error: string,
  where = commands,
): Conflict => ({ tool, commands: where, when, error });

export const ACL_CONFLICTS: readonly Conflict[] = [
  conflict(
    (line) =>
      line.has("--allow-principal", "--allow-host") &&
      line.has("--deny-principal", "--deny-host", "--deny"),
    "one command either allows or denies: run one with --allow-principal, and one with --deny-principal",
  ),
  conflict(
    (line) => line.has("--deny-host") && !line.has("--deny-principal"),
    "--deny-host needs --deny-principal",
  ),
  conflict(
    (line) =>
      line.values("--allow-principal", "--deny-principal").length > 1 ||
      line.values("--allow-host", "--deny-host").length > 1,
    "one command takes one principal and one host: run it once for each",
  ),
  conflict(
    (line) =>
      line.has("--producer") &&
      line.has(
        "--operation",
        "--group",
        "--cluster",
        "--transactional-id",
        "--delegation-token",
        "--user-principal",
      ),
    "--producer takes only --topic: run another command for other resources and operations",
  ),
  conflict(
    (line) =>
      line.has("--cluster") &&
      (line.has("--prefix") ||
        line.values("--resource-pattern-type").some((type) =>
          /^prefixed$/i.test(type)
        )),
    "Kafka ignores --cluster with a prefixed pattern, and kq would apply it: omit --cluster, or run another command for the cluster",
  ),
  conflict(
    (line) => line.has("--add", "--remove") && line.has("--principal"),
    "in Kafka, --principal only filters a list: use --allow-principal or --deny-principal",
  ),
  conflict(
    (line) =>
      line.values(
        "--allow-principal",
        "--deny-principal",
        "--group",
        "--delegation-token",
        "--user-principal",
      )
        .some((name) => name !== name.trim()),
    "Kafka drops the spaces around a name, and kq keeps them: remove the spaces",
  ),
  conflict(
    (line) => !line.has("--operation", "--producer") && line.args.length === 0,
    "without --operation, Kafka removes only the ACL for the operation All, and kq those for every operation: add --operation All, or name the operations",
    ["acl remove"],
  ),
  conflict(
    (line) => line.has("--force"),
    "--force skips the confirmation in Kafka, and a safety check in kq: use --yes",
    ["acl remove"],
  ),
];
