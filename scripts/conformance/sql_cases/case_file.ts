// Case files: JSON with a list of tests, some of which stand for several.

import type { CaseTopic } from "./case_schemas.ts";
import { type Json, parseExact } from "./numbers.ts";

type Fields = { readonly [name: string]: Json };

interface Window {
  readonly start: Json;
  readonly end: Json;
  readonly type: string;
}

export interface CaseRecord {
  readonly topic: string;
  readonly key?: Json;
  readonly value?: Json;
  readonly timestamp?: { readonly text: string };
  readonly headers?: readonly {
    readonly KEY: string;
    readonly VALUE: string | null;
  }[];
  readonly window?: Window;
}

export interface Case {
  readonly name: string;
  readonly statements: readonly string[];
  readonly inputs: readonly CaseRecord[];
  readonly outputs: readonly CaseRecord[];
  /** Set if the last statement must fail. */
  readonly isRejected: boolean;
  /** The class and the message of the expected error. */
  readonly expectedError: string;
  readonly properties: ReadonlyMap<string, string>;
  readonly topics: readonly CaseTopic[];
  /** Whether the inputs arrive after the query has started. */
  readonly isLive: boolean;
  /** Whether each query is repeated with rows in Protocol Buffers. */
  readonly asksProtobuf: boolean;
  readonly post: Fields | null;
  /** A server's expected responses to the statements; `null` for other cases. */
  readonly responses: readonly Fields[] | null;
}

/** The cases of a file, each `{FORMAT}` and `{CONFIG}` filled in; disabled ones are left out. */
export function readCases(text: string, isOfServer = false): Case[] {
  const { tests } = parseExact(text) as unknown as {
    readonly tests: readonly Fields[];
  };
  return tests.filter(({ enabled }) => enabled !== false).flatMap((test) => {
    const formats = test.format as readonly string[] | undefined ?? [null];
    const configs = test.config as readonly string[] | undefined ?? [null];
    return formats.flatMap((format) =>
      configs.map((config) => toCase(test, isOfServer, format, config))
    );
  });
}

function toCase(
  test: Fields,
  isOfServer: boolean,
  format: string | null,
  config: string | null,
): Case {
  const filled = <T extends Json>(value: T): T => {
    if (typeof value === "string") {
      return value.replaceAll("{FORMAT}", format ?? "{FORMAT}")
        .replaceAll("{CONFIG}", config ?? "{CONFIG}") as T;
    }
    return value;
  };
  const properties = Object.entries(test.properties as Fields ?? {});
  const error = (test.expectedException ?? test.expectedError) as
    | Fields
    | undefined;
  const detail = [format, config].filter((part) => part !== null).join(", ");
  return {
    name: `${test.name}${detail === "" ? "" : ` (${detail})`}`,
    statements: (test.statements as readonly string[]).map(filled),
    inputs: (test.inputs ?? []) as unknown as readonly CaseRecord[],
    outputs: (test.outputs ?? []) as unknown as readonly CaseRecord[],
    isRejected: test.expectedException !== undefined ||
      test.expectedError !== undefined,
    expectedError: [error?.type, error?.message, error?.causeMessage].join(" "),
    properties: new Map(
      properties.map(([name, value]) => {
        const text =
          typeof value === "object" && value !== null && "text" in value
            ? String(value.text)
            : String(value);
        return [name, filled(text)];
      }),
    ),
    topics: (test.topics as readonly Fields[] ?? []).map((topic) =>
      Object.fromEntries(
        Object.entries(topic).map(([name, value]) => [name, filled(value)]),
      )
    ) as unknown as readonly CaseTopic[],
    isLive: (test.inputConditions as Fields)?.waitForActivePushQuery === true,
    asksProtobuf: test.testPullWithProtoFormat === true,
    post: test.post as Fields ?? null,
    responses: isOfServer ? test.responses as readonly Fields[] ?? [] : null,
  };
}
