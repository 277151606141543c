// Validates the options of operators: JavaScript programs and `kq streams run` have no type
// check, and an ignored option changes the results.

import {
  didYouMean,
  nearestName,
} from "../../../platform/config/did_you_mean.ts";
import { TopologyError } from "../topology/topology_error.ts";
import { warnOnce } from "../../../platform/host/node/warn_once.ts";

/** Operators accept each other's options, because programs share option objects. */
const OPERATOR_OPTIONS = [
  ...["name", "key", "value", "reset", "timestamp", "partition", "partitions"],
  ...["store", "stores", "kind", "retentionMs", "cache", "changelog"],
  ...["of", "sizeMs", "duplicates", "concurrency", "timeoutMs"],
  ...["beforeMs", "afterMs", "graceMs", "eager", "other", "on"],
  ...["from", "add", "subtract", "merge"],
  ...["until", "waitMs", "full", "maxRecords", "maxBytes"],
];

const CHOICES: Readonly<Record<string, readonly string[] | undefined>> = {
  emit: ["update", "close"],
  full: ["emit", "stop"],
  kind: ["persistent", "memory", "versioned"],
  of: ["keyValue", "window", "session"],
  reset: ["earliest", "latest"],
  until: ["close"],
};

/** The results are right even if one of these options is ignored. */
const TUNING_OPTIONS = ["name", "store", "cache", "optimize", "concurrency"];

/**
 * Warns of the options that are ignored.
 *
 * @throws {TopologyError} If an option that decides the results is misspelled, misplaced or invalid.
 */
export function checkOptions(
  operator: string,
  options: unknown,
  names: readonly string[] = OPERATOR_OPTIONS,
): void {
  if (options === undefined || options === null) return;
  if (typeof options !== "object") {
    return warnOnce(
      `${operator}: expected an object of options, got a ${typeof options}, which is ignored`,
    );
  }
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined) continue;
    if (!names.includes(name)) {
      const hint = name === "emit"
        ? "; it belongs in the second argument of windowedBy"
        : didYouMean(name, names);
      const problem = `${operator}: unknown option "${name}"${hint}`;
      const meant = name === "emit" ? name : nearestName(name, names);
      if (meant !== null && !TUNING_OPTIONS.includes(meant)) {
        throw new TopologyError(problem);
      }
      warnOnce(problem);
      continue;
    }
    const choices = CHOICES[name];
    if (choices !== undefined && !choices.includes(value)) {
      throw new TopologyError(
        `${operator}: ${name} must be ${choices.join(" or ")}, got "${value}"`,
      );
    }
  }
}

/** @throws {TopologyError} If one of these options of `aggregate` is not a function. */
export function requireFunctions<O>(
  options: O,
  ...names: (keyof O & string)[]
): void {
  for (const name of names) {
    if (typeof options?.[name] === "function") continue;
    throw new TopologyError(
      `aggregate: the option "${name}" is required, and must be a function`,
    );
  }
}
