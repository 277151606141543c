// The limit of `schema.registry.max.schema.tokens`. A broker parses and compiles a schema in one
// turn of its event loop, in a time that depends on the number of tokens.

import { SchemaError } from "../errors.ts";
import { protoText } from "../protobuf/descriptors.ts";
import { withoutComments } from "../protobuf/proto_files.ts";
import { RegistryError, type SchemaJson } from "./registry.ts";
import type { RegistryState } from "./registry_state.ts";
import { referencedTexts } from "./resolve.ts";

/** The text may have this many characters for each allowed token. */
export const LENGTH_PER_TOKEN = 64;

/** A string, a name, a number, or the start of a block. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[\w.]+|[{[]/g;

/**
 * Checks the schema of a request, together with its references. A subject whose latest version
 * exceeds the limit is exempt, so that its serializers keep working and it can evolve.
 *
 * @throws {RegistryError} If it exceeds the limit.
 */
export function checkTokenLimit(
  state: RegistryState,
  subject: string,
  json: SchemaJson,
  tokensMax: number,
): void {
  if (tokensMax === Infinity || fits(state, json, tokensMax)) return;
  const latest = state.versions(subject).at(-1);
  if (latest !== undefined && !fits(state, latest, tokensMax)) return;
  throw new RegistryError(
    42209,
    `the schema and its references exceed ${tokensMax} tokens or ${
      tokensMax * LENGTH_PER_TOKEN
    } characters; raise the broker's schema.registry.max.schema.tokens, or use kq registry start`,
  );
}

function fits(
  state: RegistryState,
  json: SchemaJson,
  tokensMax: number,
): boolean {
  const texts = [json.schema];
  try {
    texts.push(...referencedTexts(state, json).values());
  } catch (error) {
    // Parsing reports it, before any expensive work.
    if (!(error instanceof SchemaError)) throw error;
  }
  const length = texts.reduce((sum, text) => sum + text.length, 0);
  if (length > tokensMax * LENGTH_PER_TOKEN) return false;
  const code = texts.map((text) =>
    json.schemaType === "PROTOBUF" ? withoutComments(protoText(text)) : text
  ).join(" ");
  return (code.match(TOKEN)?.length ?? 0) <= tokensMax;
}
