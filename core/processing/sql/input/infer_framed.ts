// The columns of a topic whose records name their schemas.

import { parseProtobuf } from "../../schemas/columns/protobuf_columns.ts";
import { FRAME_BYTES } from "../../schemas/framing.ts";
import type { RegisteredSchema } from "../../schemas/store.ts";
import { formatOfKind, schemaIdOf } from "../formats/registry.ts";
import { checkProperties } from "../plan/properties.ts";
import { registeredColumns } from "../plan/registered_columns.ts";
import { readSettings } from "../plan/settings.ts";
import { sideFormat } from "../plan/side_formats.ts";
import type { Source } from "../plan/source.ts";
import type { Schemas } from "../registry/schemas.ts";
import { inferSource, type Sample } from "./infer_columns.ts";

/** As `inferSource`, with the columns of the registry for each side that it knows. */
export async function inferFramed(
  name: string,
  topic: string,
  samples: readonly Sample[],
  schemas: Schemas,
): Promise<Source> {
  const sideOf = async (side: "key" | "value") => {
    const present = samples.flatMap((sample) => sample[side] ?? []);
    if (present.length === 0 || !present.every(schemaIdOf)) return null;
    const newest = present.reduce((a, b) =>
      schemaIdOf(a)! > schemaIdOf(b)! ? a : b
    );
    const schema = await schemas.of(newest);
    if (schema === null) return null;
    const subject = `${topic}-${side}`;
    // A BIGINT may begin like a frame.
    if (
      side === "key" &&
      !(await (await schemas.registry()).ids(subject)).includes(schema.id)
    ) return null;
    schemas.store.add(subject, schema);
    const format = formatOfKind(schema.kind);
    const properties = checkProperties(
      new Map([
        ["FORMAT", format.name],
        ...messageProperty(side, schema, newest),
      ]),
      "create",
      0,
    );
    const options = {
      properties,
      topic,
      schemas: schemas.store,
      settings: readSettings(new Map()),
      at: 0,
    };
    const upper = side === "key" ? "KEY" : "VALUE";
    const columns = registeredColumns(upper, [], options);
    const wrapsByDefault = columns[0]?.name !== "ROWVAL";
    return {
      columns,
      form: sideFormat(properties, {
        ...options,
        side: upper,
        columns,
        inherited: null,
        wrapsByDefault,
      }),
    };
  };
  const [key, value] = [await sideOf("key"), await sideOf("value")];
  const source = {
    ...inferSource(name, topic, samples),
    ...value && { values: value.columns, value: value.form },
  };
  const isFree = key?.columns.every((column) =>
    !source.values.some((other) => other.name === column.name)
  );
  return key !== null && isFree
    ? { ...source, keys: key.columns, key: key.form }
    : source;
}

/** A .proto file can have several messages; each record names the one that it holds. */
function messageProperty(
  side: string,
  schema: RegisteredSchema,
  bytes: Uint8Array,
): [string, string][] {
  if (schema.kind !== "PROTOBUF") return [];
  const name = parseProtobuf(schema).messageNameOf(bytes.subarray(FRAME_BYTES));
  return [[`${side.toUpperCase()}_SCHEMA_FULL_NAME`, name]];
}
