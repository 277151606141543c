// Parses settings in the syntax of Kafka's tools: several settings in one argument, and
// lists in brackets.
//
//   retention.ms=1000,cleanup.policy=[compact,delete]

import { brokerConfig } from "../../platform/config/broker/broker_config.ts";
import { topicConfig } from "../../platform/config/topic/topic_config.ts";
import { unitAdvice, withoutUnit } from "../cli/expressions/setting_units.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { ExitCode } from "../cli/exit_code.ts";

/**
 * The `KEY=VALUE` items of one argument. A comma separates two items only if a known key
 * and its value follow it; other commas belong to a value.
 */
export function configItems(text: string): string[] {
  const items: string[] = [];
  for (const part of text.split(",")) {
    const key = /^\s*([\w.-]+?)[+-]?=/.exec(part)?.[1];
    const isItem = key !== undefined && (topicConfig.row(key) !== undefined ||
      brokerConfig.row(key) !== undefined);
    if (items.length === 0 || isItem) items.push(part.trimStart());
    else items.push(`${items.pop()},${part}`);
  }
  return items.map((item) => item.replace(/=\s*\[(.*)\]\s*$/s, "=$1")).map(
    inPlainUnits,
  );
}

/** @throws {UsageError} For a topic config that is named in another unit than it has. */
function inPlainUnits(item: string): string {
  const [, key, text] = /^([\w.-]+)=(.*)$/s.exec(item) ?? [];
  if (key === undefined) return item;
  const [, stem, unit] = /^(.*)\.(days|hours|minutes|seconds)$/.exec(key) ?? [];
  if (
    stem !== undefined && topicConfig.row(`${stem}.ms`) !== undefined &&
    /^\d+$/.test(text)
  ) {
    throw new UsageError(
      `there is no setting ${key}: write ${stem}.ms=${text}${unit[0]}`,
    );
  }
  const plain = withoutUnit(key, text);
  const advice = (topicConfig.row(key) ?? brokerConfig.row(key)) &&
    unitAdvice(key, plain);
  // The exit code is that of a value that the broker rejects.
  if (advice) {
    throw new ExitError(
      ExitCode.FAILED,
      `${item} has no valid unit: ${advice} (INVALID_CONFIG)`,
    );
  }
  return `${key}=${plain}`;
}
