// Finds the error codes in a response from its schema, so that handlers need not count
// them.

import type { MessageSchema } from "../../platform/wire/kafka/schema.ts";
import { type Walk, walkOf } from "../../platform/wire/kafka/walks.ts";

const ERROR_FIELDS = ["errorCode", "partitionErrorCode"];

const walks = new Map<MessageSchema, Walk<number>>();

/** Visits every code that a response has set, 0 too. */
export function errorWalkOf(schema: MessageSchema): Walk<number> {
  let walk = walks.get(schema);
  if (walk === undefined) {
    walk = walkOf(schema.fields, (name) => ERROR_FIELDS.includes(name));
    walks.set(schema, walk);
  }
  return walk;
}
