// Assembles nested values from the definition and repetition levels of primitive columns.
//
// Source: Apache Parquet format, "Nested Encoding", and the backward-compatibility rules of lists
// and maps in "Logical Type Definitions".

import type { SchemaTree } from "hyparquet";
import { textOf } from "../../values/java_text.ts";
import { type SqlType, STRING, type Value } from "../../values/sql_type.ts";
import { Leaf } from "./leaf.ts";
import type { ScalarOf } from "./scalars.ts";

/** A node of the schema. `read` takes its next value from its leaves. */
export interface Assembler {
  readonly type: SqlType;
  readonly leaves: readonly Leaf[];
  read(): Value;
}

/** A node, and the levels that its values have where it is present. */
interface Place {
  readonly path: readonly SchemaTree[];
  readonly node: SchemaTree;
  readonly definitionLevel: number;
  readonly repetitionLevel: number;
  readonly scalarOf: ScalarOf;
}

/** One for each top-level column. */
export function assemblersOf(
  root: SchemaTree,
  scalarOf: ScalarOf,
): Assembler[] {
  return childrenOf({
    path: [root],
    node: root,
    definitionLevel: 0,
    repetitionLevel: 0,
    scalarOf,
  }).map(fieldOf);
}

function childrenOf(
  { path, node, definitionLevel, repetitionLevel, scalarOf }: Place,
): Place[] {
  return node.children.map((child) => ({
    path: [...path, child],
    node: child,
    definitionLevel: definitionLevel +
      Number(child.element.repetition_type !== "REQUIRED"),
    repetitionLevel: repetitionLevel + Number(isRepeated(child)),
    scalarOf,
  }));
}

function isRepeated({ element }: SchemaTree): boolean {
  return element.repetition_type === "REPEATED";
}

function skip(leaves: readonly Leaf[], value: Value): Value {
  for (const leaf of leaves) leaf.skip();
  return value;
}

function fieldOf(place: Place): Assembler {
  const content = contentOf(place);
  if (isRepeated(place.node)) return listOf(place, content);
  if (place.node.element.repetition_type === "REQUIRED") return content;
  const { leaves, read } = content;
  return {
    ...content,
    read: () =>
      leaves[0].definitionLevel < place.definitionLevel
        ? skip(leaves, null)
        : read(),
  };
}

function listOf(
  { definitionLevel, repetitionLevel }: Place,
  { type, leaves, read }: Assembler,
): Assembler {
  return {
    type: { kind: "ARRAY", item: type },
    leaves,
    read() {
      if (leaves[0].definitionLevel < definitionLevel) return skip(leaves, []);
      const items = [read()];
      while (leaves[0].repetitionLevel === repetitionLevel) items.push(read());
      return items;
    },
  };
}

function contentOf(place: Place): Assembler {
  const { element } = place.node;
  const children = childrenOf(place);
  if (children.length === 0) {
    if (element.type === undefined) {
      throw new Error(`the group ${element.name} has no fields`);
    }
    const leaf = new Leaf(
      place.path,
      place.repetitionLevel > 0,
      place.scalarOf(element),
    );
    return { type: leaf.scalar.type, leaves: [leaf], read: () => leaf.take() };
  }
  const [entry] = children;
  const meaning = children.length === 1 && isRepeated(entry.node)
    ? element.logical_type?.type ?? element.converted_type
    : null;
  const parts = childrenOf(entry);
  if (meaning === "LIST") {
    const isEntryTheItem = parts.length !== 1 || isRepeated(parts[0].node) ||
      ["array", `${element.name}_tuple`].includes(entry.node.element.name);
    return listOf(entry, isEntryTheItem ? contentOf(entry) : fieldOf(parts[0]));
  }
  if (meaning !== "MAP" && meaning !== "MAP_KEY_VALUE") {
    return structOf(children);
  }
  // A map without values is a list of its keys.
  if (parts.length !== 2) {
    return listOf(
      entry,
      parts.length === 1 ? fieldOf(parts[0]) : contentOf(entry),
    );
  }
  const pair = structOf(parts);
  const [key, value] = pair.type.fields.map(({ type }) => type);
  const { leaves, read } = listOf(entry, pair);
  const keyText = textOf(key);
  return {
    type: { kind: "MAP", key: STRING, value },
    leaves,
    read: () =>
      new Map(
        (read() as Value[][]).map((
          [key, value],
        ) => [key === null ? "null" : keyText(key), value]),
      ),
  };
}

function structOf(
  places: readonly Place[],
): Assembler & { readonly type: { readonly kind: "STRUCT" } } {
  const parts = places.map(fieldOf);
  return {
    type: {
      kind: "STRUCT",
      fields: parts.map(({ type }, index) => ({
        name: places[index].node.element.name,
        type,
      })),
    },
    leaves: parts.flatMap(({ leaves }) => leaves),
    read: () => parts.map(({ read }) => read()),
  };
}
