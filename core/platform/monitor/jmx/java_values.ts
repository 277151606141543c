// MBeans and their values as Java's objects.

import { type Attribute, JAVA_TYPES, type MemoryUsage } from "../mbean.ts";
import type { Mbean } from "../mbean_table.ts";
import * as java from "./java_classes.ts";
import { block, type JavaValue } from "./java_writer.ts";

/** 0.75, as a float. */
const LOAD_FACTOR = 0x3f400000;
/** The encoding of a missing descriptor. */
const NO_DESCRIPTOR = [Uint8Array.of(0), null];

const ints = (...all: number[]) =>
  block((out) => all.forEach((each) => out.int32(each)));

export function boxed(type: keyof typeof java.BOXES, value: number): JavaValue {
  return { of: java.BOXES[type], fields: { value } };
}

export function nameOf({ name }: Mbean): JavaValue {
  return { of: java.OBJECT_NAME, more: [name] };
}

export function instanceOf(mbean: Mbean): JavaValue {
  return {
    of: java.OBJECT_INSTANCE,
    fields: { className: `kq.${mbean.row.kind}`, name: nameOf(mbean) },
  };
}

/** Its items are built while they are written. */
export function setOf(
  all: readonly Mbean[],
  itemOf: (mbean: Mbean) => JavaValue,
): JavaValue {
  function* content() {
    yield ints(2 * all.length, LOAD_FACTOR, all.length);
    for (const mbean of all) yield itemOf(mbean);
  }
  return { of: java.HASH_SET, more: content() };
}

export function infoOf({ row }: Mbean): JavaValue {
  const items = row.attributes.map(({ name, type }) => ({
    of: java.ATTRIBUTE_INFO,
    fields: {
      name,
      description: name,
      attributeType: JAVA_TYPES[type],
      isRead: 1,
    },
    more: NO_DESCRIPTOR,
  }));
  return {
    of: java.MBEAN_INFO,
    fields: {
      className: `kq.${row.kind}`,
      description: row.kind,
      attributes: { of: java.ATTRIBUTE_INFOS, items },
    },
    more: NO_DESCRIPTOR,
  };
}

export function valueOf(mbean: Mbean, attribute: Attribute): JavaValue {
  const value = mbean.read(attribute);
  switch (attribute.type) {
    case "string":
      return value as string;
    case "unit":
      return { of: java.TIME_UNIT, constant: value as string };
    case "memory":
      return usageOf(value as MemoryUsage);
    default:
      return boxed(attribute.type, value as number);
  }
}

export function valuesOf(
  mbean: Mbean,
  attributes: readonly Attribute[],
): JavaValue {
  const items = attributes.map((attribute) => ({
    of: java.ATTRIBUTE,
    fields: { name: attribute.name, value: valueOf(mbean, attribute) },
  }));
  return {
    of: java.ATTRIBUTE_LIST,
    fields: { size: items.length },
    more: [ints(items.length), ...items],
  };
}

function usageOf(usage: MemoryUsage): JavaValue {
  const keys = Object.keys(usage).sort() as (keyof MemoryUsage)[];
  const mapOf = (itemOf: (key: keyof MemoryUsage) => JavaValue) => ({
    of: java.TREE_MAP,
    more: [ints(keys.length), ...keys.flatMap((key) => [key, itemOf(key)])],
  });
  const named = (typeName: string, className = typeName) => ({
    typeName,
    className,
    description: typeName,
  });
  const compositeType = {
    of: java.COMPOSITE_TYPE,
    fields: {
      ...named("java.lang.management.MemoryUsage", JAVA_TYPES.memory),
      nameToDescription: mapOf((key) => key),
      nameToType: mapOf(() => ({
        of: java.SIMPLE_TYPE,
        fields: named(java.BOXES.long.name),
      })),
    },
  };
  return {
    of: java.COMPOSITE_DATA,
    fields: {
      compositeType,
      contents: mapOf((key) => boxed("long", usage[key])),
    },
  };
}
