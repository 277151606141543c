// Formats a server's responses for people: lists, with text between them.

import type { Listing } from "../engine/listings.ts";
import type { JsonObject } from "../formats/json_documents.ts";

type Part = Listing | string;

/** By the type of an entity: the field that has its items, and what is shown of each. */
const LISTS: Readonly<Record<string, readonly string[]>> = {
  streams: [
    "streams",
    "name",
    "topic",
    "keyFormat",
    "valueFormat",
    "isWindowed",
  ],
  tables: ["tables", "name", "topic", "keyFormat", "valueFormat", "isWindowed"],
  queries: ["queries", "id", "queryType", "state", "sinks", "queryString"],
  properties: ["properties", "name", "value"],
  function_names: ["functions", "name", "type"],
};

const items = (list: unknown) => (list ?? []) as JsonObject[];

export function entityParts(entity: JsonObject): Part[] {
  const type = String(entity["@type"]);
  if (Object.hasOwn(LISTS, type)) {
    const [field, ...names] = LISTS[type];
    return [listing(items(entity[field]), names)];
  }
  switch (type) {
    case "currentStatus":
      return [String((entity.commandStatus as JsonObject).message)];
    case "kafka_topics":
    case "kafka_topics_extended": {
      const topics = items(entity.topics).map((topic) => ({
        ...topic,
        partitions: items(topic.replicaInfo).length,
        replicas: items(topic.replicaInfo)[0],
      }));
      const more = type === "kafka_topics"
        ? []
        : ["consumerCount", "consumerGroupCount"];
      return [listing(topics, ["name", "partitions", "replicas", ...more])];
    }
    case "type_list":
      return [
        listing(
          Object.entries(entity.types!).map(([name, schema]) => ({
            name,
            type: schemaShown(schema),
          })),
          ["name", "type"],
        ),
      ];
    case "sourceDescription":
    case "source_descriptions":
      return items(entity.sourceDescriptions ?? [entity.sourceDescription])
        .flatMap(sourceParts);
    case "queryDescription":
    case "query_descriptions":
      return items(entity.queryDescriptions ?? [entity.queryDescription])
        .flatMap((query) => [
          ...facts(query, ["id", "state", "statementText"]),
          ...items(query.queryErrors).map(({ errorMessage }) =>
            `error: ${errorMessage}`
          ),
          `${query.executionPlan}\nPhysical plan\n${
            String(query.topology).replaceAll(/^/gm, "  ")
          }`,
        ]);
    case "describe_function":
      return [
        String(entity.description),
        ...items(entity.functions).map((each) =>
          `${entity.name}(${
            items(each.arguments).map((argument) => argument.type).join(", ")
          }) ${each.returnType}`
        ),
      ];
    default:
      return facts(
        entity,
        Object.keys(entity).filter((name) =>
          name !== "@type" && name !== "statementText"
        ),
      );
  }
}

function listing(
  list: readonly JsonObject[],
  names: readonly string[],
): Listing {
  return {
    columns: names.map((name) =>
      name.replace(/^is/, "").replaceAll(/\B[A-Z]/g, "_$&").toUpperCase()
    ),
    rows: list.map((item) => names.map((name) => String(item[name] ?? ""))),
  };
}

function facts(of: JsonObject, names: readonly string[]): string[] {
  return names.filter((name) => String(of[name] ?? "") !== "").map((name) =>
    `${name}: ${of[name]}`
  );
}

function sourceParts(source: JsonObject): Part[] {
  const fields = items(source.fields).map(({ name, schema, type }) => ({
    name,
    type: schemaShown(schema),
    key: type,
  }));
  const offsets = items(source.queryOffsetSummaries).flatMap((
    { topicSummaries },
  ) => items(topicSummaries))
    .flatMap(({ kafkaTopic, offsets }) =>
      items(offsets).map((each) => ({ ...each, kafkaTopic }))
    );
  return [
    ...source.extended
      ? facts(source, [
        "name",
        "topic",
        "partitions",
        "keyFormat",
        "valueFormat",
        "statement",
        "statistics",
      ])
      : [],
    listing(fields, ["name", "type", "key"]),
    ...offsets.length === 0 ? [] : [
      listing(offsets, [
        "kafkaTopic",
        "partition",
        "consumerOffset",
        "logEndOffset",
      ]),
    ],
    ...source.errorStats ? [String(source.errorStats)] : [],
  ];
}

function schemaShown(schema: unknown): string {
  const { type, fields, memberSchema, parameters } = schema as JsonObject;
  if (type === "STRUCT") {
    return `STRUCT<${
      items(fields).map((field) => `${field.name} ${schemaShown(field.schema)}`)
        .join(", ")
    }>`;
  }
  if (memberSchema) {
    return `${type}<${type === "MAP" ? "STRING, " : ""}${
      schemaShown(memberSchema)
    }>`;
  }
  return parameters
    ? `${type}(${Object.values(parameters).join(", ")})`
    : String(type);
}
