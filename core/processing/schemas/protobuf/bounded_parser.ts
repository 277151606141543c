// protobufjs needs quadratic time for several shapes of a file. While kq parses one, this replaces
// the two methods that are slow for ordinary large files, and counts the steps of the others.
// It relies on private members of the pinned version.

import type {
  Field,
  Namespace,
  ReflectionObject,
  Root,
  Type,
} from "protobufjs";
import { stepLimit } from "../errors.ts";
import libraries from "../libraries.cjs";

type Spend = (count: number) => void;
type Lookup = (
  scope: Namespace,
  path: readonly string[],
) => ReflectionObject | null;
type Replacement = readonly [prototype: object, name: string, method: unknown];

/**
 * Runs `parse`, which gets a faster form of `root.resolveAll`.
 *
 * @throws {SchemaError} After `stepsMax` steps.
 */
export function withBoundedParser<T>(
  stepsMax: number,
  parse: (resolveAll: (root: Root) => void) => T,
): T {
  const { Enum, Field, Namespace, ReflectionObject, Root, Type } = libraries
    .protobufjs();
  const spend = stepLimit(
    stepsMax,
    `parsing it takes more than ${stepsMax} steps; use shorter names, or fewer options, extensions, reserved numbers or fields of large enums`,
  );
  /** Counts the steps of each call after it. */
  const counted = <Self extends object>(
    prototype: Self,
    name: string,
    stepsOf: (self: Self, argument: ReflectionObject) => number,
  ): Replacement => {
    const method = Reflect.get(prototype, name) as (
      ...args: unknown[]
    ) => unknown;
    return [
      prototype,
      name,
      function (this: Self, ...args: [ReflectionObject]) {
        const result = method.apply(this, args);
        spend(stepsOf(this, args[0]));
        return result;
      },
    ];
  };
  const resolveAll = (root: Root) => {
    const lookUp = indexedLookup(root, spend);
    withMethods([[
      Namespace.prototype,
      "_lookupImpl",
      function (this: Namespace, path: string[]) {
        return lookUp(this, path);
      },
    ]], () => root.resolveAll());
  };
  const sizes = new Map<object, number>();
  const sizeOf = (values: object) =>
    sizes.get(values) ??
      sizes.set(values, Object.keys(values).length).get(values)!;
  return withMethods([
    [Type.prototype, "add", addKeepingIndex()],
    counted(
      Type.prototype,
      "isReservedId",
      ({ reserved }) => reserved?.length ?? 0,
    ),
    counted(
      Enum.prototype,
      "isReservedId",
      ({ reserved }) => reserved?.length ?? 0,
    ),
    counted(
      ReflectionObject.prototype,
      "setParsedOption",
      ({ parsedOptions }) => parsedOptions?.length ?? 0,
    ),
    counted(
      Field.prototype,
      "resolve",
      ({ fullName, resolvedType: type }) =>
        (fullName.length + (type?.fullName.length ?? 0)) / 10 +
        (type instanceof Enum ? sizeOf(type.values) : 0),
    ),
    counted(
      Root.prototype,
      "_handleAdd",
      (_, added) => added.fullName.length / 5,
    ),
    // Extensions are looked up before the index can be built.
    counted(Namespace.prototype, "_lookupImpl", () => 2),
  ], () => parse(resolveAll));
}

/** The originals are restored, because an application may share the library with kq. */
function withMethods<T>(replacements: readonly Replacement[], run: () => T): T {
  const originals = replacements.map((
    [prototype, name],
  ): Replacement => [prototype, name, Reflect.get(prototype, name)]);
  for (const each of replacements) Reflect.set(...each);
  try {
    return run();
  } finally {
    for (const each of originals) Reflect.set(...each);
  }
}

/** `Type.add` drops its index of field numbers, and rebuilds it for the next field. */
function addKeepingIndex(): Type["add"] {
  const { add } = libraries.protobufjs().Type.prototype;
  return function (this: Type, member) {
    const { fieldsById } = this;
    add.call(this, member);
    if (this.fields[member.name] === member) {
      fieldsById[(member as Field).id] = member as Field;
    }
    return Object.assign(this, { _fieldsById: fieldsById });
  };
}

/** Finds a type as `_lookupImpl` does, which searches all namespaces below a scope for each name. */
function indexedLookup(root: Root, spend: Spend): Lookup {
  const protobuf = libraries.protobufjs();
  const isNamespace = (each: unknown): each is Namespace =>
    each instanceof protobuf.Namespace;
  /** For each scope and name, the nested namespaces that have the name at some depth. */
  const routes = new Map<Namespace, Map<string, Namespace[]>>();
  const index = (scope: Namespace): Set<string> => {
    const byName = new Map<string, Namespace[]>();
    for (const inner of scope.nestedArray.filter(isNamespace)) {
      for (const name of index(inner)) {
        if (!byName.get(name)?.push(inner)) byName.set(name, [inner]);
      }
    }
    spend(5 * byName.size);
    if (byName.size > 0) routes.set(scope, byName);
    return new Set([...byName.keys(), ...Object.keys(scope.nested ?? {})]);
  };
  index(root);
  const lookUp: Lookup = (scope, path) => {
    spend(path.length);
    const own = scope.get(path[0]);
    if (own && path.length === 1) return own;
    if (own) return isNamespace(own) ? lookUp(own, path.slice(1)) : null;
    for (const inner of routes.get(scope)?.get(path[0]) ?? []) {
      const found = lookUp(inner, path);
      if (found !== null) return found;
    }
    return null;
  };
  return lookUp;
}
