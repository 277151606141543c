// `cordoned.log.dirs`: the log directories that get no new replicas (KIP-1066).

import { dataDirectories } from "./broker_checks.ts";
import type { BrokerConfig } from "./broker_config.ts";
import { normalPath } from "../../host/paths.ts";

export const CORDONED_KEY = "cordoned.log.dirs";

const ALL = "*";

/** Whether the entries of `cordoned.log.dirs` include a directory. */
export function isCordonedDirectory(
  entries: readonly string[],
  path: string,
): boolean {
  return entries.some((entry) =>
    entry === ALL || normalPath(entry) === normalPath(path)
  );
}

/** Why `cordoned.log.dirs` does not match `log.dirs`, or `null`. */
export function cordonProblem(config: BrokerConfig): string | null {
  const entries = config[CORDONED_KEY];
  if (entries.join() === ALL) return null;
  const paths = dataDirectories(config);
  const unknown = entries.find((entry) =>
    !paths.map(normalPath).includes(normalPath(entry))
  );
  return unknown === undefined
    ? null
    : `${CORDONED_KEY}: expected only ${ALL}, or entries of log.dirs (${
      paths.join(", ")
    }), got ${unknown}`;
}
