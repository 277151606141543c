// The formats, by name.

import { delimited } from "./delimited.ts";
import type { Format } from "./format.ts";
import { json } from "./json.ts";
import { kafka } from "./kafka.ts";
import { none } from "./none.ts";
import { registryFormats } from "./registry.ts";

export const formats: readonly Format[] = [
  json,
  delimited,
  kafka,
  none,
  ...registryFormats,
];

const byName = new Map(formats.map((format) => [format.name, format]));

export function findFormat(name: string): Format | undefined {
  return byName.get(name.toUpperCase());
}
