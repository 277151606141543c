// Topic names and patterns on the command line.

import { checkTopicName } from "../cli/expressions/topic_spec.ts";
import { UsageError } from "../cli/usage_error.ts";

/** Validates and deduplicates topic names. */
export function topicNames(args: readonly string[]): string[] {
  for (const name of args) checkTopicName(name);
  return [...new Set(args)];
}

/** An anchored pattern. */
export function topicPattern(text: string): RegExp {
  try {
    return new RegExp(`^(?:${text})$`);
  } catch (error) {
    throw new UsageError(
      `${JSON.stringify(text)} is not a valid pattern: ` +
        `${(error as Error).message}`,
    );
  }
}
