// The messages of every API, by key: for a server that dispatches, and for tools that
// read any frame. Code that needs one API imports only its file.

import { type ApiName, apiRows } from "../../platform/wire/kafka/api_keys.ts";
import type { MessageSchema } from "../../platform/wire/kafka/schema.ts";
import * as messages from "./api_messages.ts";

export { apiKeys, type ApiName } from "../../platform/wire/kafka/api_keys.ts";

/** One API with its messages. */
export interface Api {
  readonly key: number;
  readonly name: ApiName;
  readonly request: MessageSchema;
  readonly response: MessageSchema;
  /** What Kafka 3.9.1 offers; `null` if it is newer or unstable there. */
  readonly versions39: readonly [first: number, last: number] | null;
}

/** If a name is missing here, export its file from api_messages.ts. */
const SCHEMAS: Record<
  `${Uncapitalize<ApiName>}${"Request" | "Response"}`,
  MessageSchema
> = messages;

function apiOf(name: ApiName): Api {
  const { key, versions39 } = apiRows[name];
  const prefix = name[0].toLowerCase() + name.slice(1) as Uncapitalize<ApiName>;
  const request = SCHEMAS[`${prefix}Request`];
  const response = SCHEMAS[`${prefix}Response`];
  return { key, name, request, response, versions39 };
}

/** Every API, by key. */
export const apis: ReadonlyMap<number, Api> = new Map(
  (Object.keys(apiRows) as ApiName[]).map(apiOf).map((api) => [api.key, api]),
);
