// The schemas that a case's topics have before its statements.

import type { SqlCluster } from "../../../core/processing/sql/cluster/cluster.ts";
import { Catalog } from "../../../core/processing/sql/engine/catalog.ts";
import { jsonRecord } from "../../../core/processing/sql/formats/json_documents.ts";
import type { SchemaVersion } from "../../../core/processing/schemas/registry/registry.ts";
import { SCHEMAS_TOPIC } from "../../../core/processing/sql/registry/topic_registry.ts";
import type { SchemaKind } from "../../../core/processing/schemas/store.ts";
import { exactText, type Json, type NumberText } from "./numbers.ts";

interface Reference {
  readonly name: string;
  readonly schema: Json;
}

export interface CaseTopic {
  readonly name: string;
  readonly partitions?: NumberText;
  readonly keySchema?: Json;
  readonly keySchemaId?: NumberText;
  readonly keyFormat?: string;
  readonly keySchemaReferences?: readonly Reference[];
  readonly valueSchema?: Json;
  readonly valueSchemaId?: NumberText;
  readonly valueFormat?: string;
  readonly valueSchemaReferences?: readonly Reference[];
}

function kindOf(format: string | undefined, schema: Json): SchemaKind {
  if (format !== undefined) {
    const name = format.toUpperCase();
    return name.startsWith("JSON") ? "JSON" : name as SchemaKind;
  }
  return typeof schema === "string" && schema.includes("syntax")
    ? "PROTOBUF"
    : "AVRO";
}

function textOf(schema: Json): string {
  return typeof schema === "string" && schema.includes("syntax")
    ? schema
    : exactText(schema);
}

export function registerSchemas(
  topics: readonly CaseTopic[],
  { schemas }: Catalog,
): void {
  for (const topic of topics) {
    for (const side of ["key", "value"] as const) {
      const schema = topic[`${side}Schema`];
      if (schema === undefined) continue;
      const subject = `${topic.name}-${side}`;
      const kind = kindOf(topic[`${side}Format`], schema);
      const references = new Map(
        (topic[`${side}SchemaReferences`] ?? []).map((each) => [
          each.name,
          textOf(each.schema),
        ]),
      );
      const id = topic[`${side}SchemaId`];
      const text = textOf(schema);
      if (id === undefined) schemas.register(subject, kind, text, references);
      else {
        schemas.add(subject, { id: Number(id.text), kind, text, references });
      }
    }
  }
}

/** The same in the topic of a server's registry. */
export async function publishSchemas(
  topics: readonly CaseTopic[],
  cluster: SqlCluster,
): Promise<void> {
  const catalog = new Catalog();
  registerSchemas(topics, catalog);
  await cluster.make({ name: SCHEMAS_TOPIC, configs: {} });
  const publish = (value: Omit<SchemaVersion, "version">) =>
    cluster.write(
      SCHEMAS_TOPIC,
      jsonRecord({ keytype: "SCHEMA", subject: value.subject }, {
        ...value,
        version: 1,
      }, 0),
    );
  for (
    const subject of topics.flatMap((
      { name },
    ) => [`${name}-key`, `${name}-value`])
  ) {
    const found = catalog.schemas.latest(subject);
    if (found === null) continue;
    const { id, kind: schemaType, text } = found;
    for (const [name, schema] of found.references) {
      await publish({
        subject: name,
        id: catalog.schemas.register(name, schemaType, schema),
        schemaType,
        schema,
      });
    }
    const references = [...found.references.keys()].map((name) => ({
      name,
      subject: name,
      version: 1,
    }));
    await publish({ subject, id, schemaType, schema: text, references });
  }
}
