// The notation in which a command, an API or a route declares its permissions.

export interface Permissions {
  /**
   * Operations and resource types, such as "Read Group, Read Topic"; "" for none. A third word
   * is a fixed name, as in "Read Topic _schemas", or a role that `RESOURCES` lists.
   */
  readonly needs: string;
  /** What other flags or situations need. It may have Markdown links into the manual. */
  readonly note?: string;
}

/** The note of commands that throttle a reassignment. */
export const THROTTLE_PERMISSIONS =
  "throttles that kq's controller does not manage need DescribeConfigs and AlterConfigs on the cluster and the topics";

/** Each operation on one resource. */
export function on(resource: string, operations: string): string {
  return operations.split(" ").map((each) => `${each} ${resource}`).join(", ");
}

const RESOURCES: Readonly<Record<string, string>> = {
  Topic: "the topic",
  Group: "the group",
  TransactionalId: "the transactional id",
  Cluster: "the cluster",
  "Topic _source": "the source topics",
  "Group @g2": "the target group",
  "Topic @t2": "the topic",
  "Topic @copy": "the target",
  "Topic @out": "the output topics",
  "Topic @g-*": "the application's internal topics",
  "TransactionalId @g-*":
    "the transactional ids that start with the application's id",
  "Topic target:@t": "the mirror topics",
  "Group target:@g": "the target's groups",
  "Group @p": "the progress group",
};

function nameOf(resource: string): string {
  const [type, name] = resource.split(" ");
  const owner = name.startsWith("target:") ? "the target's" : "the";
  const kind = type.replace("Id", " id").toLowerCase();
  return `${owner} ${kind} \`${name.replace("target:", "")}\``;
}

/** The permissions in words, for the help and the manual. */
export function describePermissions({ needs, note }: Permissions): string {
  const all = needs === ""
    ? []
    : needs.split(", ").map((need) => need.split(" "));
  const byResource = Map.groupBy(all, (words) => words.slice(1).join(" "));
  const text = Array.from(
    byResource,
    ([resource, same]) =>
      `${
        same.map(([operation]) => operation).join(", ").replace(
          /, (?=\w+$)/,
          " and ",
        )
      } on ${RESOURCES[resource] ?? nameOf(resource)}`,
  ).join(", ");
  return (text || "none") + (note ? ` (${note})` : "");
}

/** `describePermissions` without Markdown links, for a terminal. */
export function plainPermissions(permissions: Permissions): string {
  return describePermissions(permissions).replaceAll(/\[(.*?)\]\(.*?\)/g, "$1");
}
