// Finds out whether a topic's keys and values have a registered schema.

import { NUMBER_TYPES } from "../../core/tools/cli/formats/java_numbers.ts";
import { failureOf } from "../parts/card.tsx";
import { type Output, runToEnd, useCall } from "../use_call.ts";

export type Side = "key" | "value";

export const SIDES: readonly Side[] = ["key", "value"];

/** The choices for `--key-type` and `--value-type`. */
export const TYPES = [
  ["", "any"],
  ["schema", "schema"],
  ["json", "JSON"],
  ["text", "text"],
  ...NUMBER_TYPES.map((type) => [type, `Java ${type}`] as const),
  ["hex", "bytes in hex"],
  ["bytes", "stored bytes"],
] as const;

/** Whether the page shows a key or value of this type in another form than it is stored in. */
export function isConverted(type: string): boolean {
  return !["", "json", "text", "bytes"].includes(type);
}

export interface TopicSchemas {
  /** The sides with a subject named `TOPIC-key` or `TOPIC-value`. */
  readonly sides: readonly Side[];
  readonly isLoading: boolean;
  /** Why the registry could not be read; the sides are then unknown. */
  readonly failure: string | null;
}

interface Subject {
  readonly subject: string;
}

const LIST = { command: "schema list" };

export function useTopicSchemas(
  topic: string,
): TopicSchemas & { again(): void; refresh(): Promise<void> } {
  const subjects = useCall<Subject>(LIST, "once");
  const schemas = schemasIn(subjects, topic);
  return {
    ...schemas,
    again: subjects.again,
    // Unlike `again`, it keeps the result unless the topic's schemas have changed.
    refresh: async () => {
      const { sides, failure } = await readTopicSchemas(topic);
      if (failure === null && `${sides}` !== `${schemas.sides}`) {
        subjects.again();
      }
    },
  };
}

/** For a write: a schema may have been registered since the screen was opened. */
export async function readTopicSchemas(topic: string): Promise<TopicSchemas> {
  return schemasIn(await runToEnd<Subject>(LIST), topic);
}

function schemasIn(subjects: Output<Subject>, topic: string): TopicSchemas {
  return {
    sides: SIDES.filter((side) =>
      subjects.rows.some(({ subject }) => subject === `${topic}-${side}`)
    ),
    isLoading: subjects.exitCode === null,
    failure: failureOf(subjects),
  };
}

/** The value of `--encode` for these sides; empty for none. */
export function encodeFlagOf(sides: readonly Side[]): string {
  return sides.length > 1 ? "both" : sides[0] ?? "";
}
