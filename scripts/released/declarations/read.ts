// Reads the library's public types from the TypeScript compiler, as facts about each field,
// argument and result. An addition only adds facts, and a breaking change removes one.
//
// Assigning the new types to the released ones would not do: TypeScript lets a method narrow
// its arguments, and lets an optional field disappear.

import { resolve } from "node:path";
import { isParameterDeclaration } from "typescript/ast/is";
import * as ts from "typescript/async";
import { compilerPath } from "../../packaging/locked_packages.ts";

/** The file of each import specifier. */
const ENTRIES: Readonly<Record<string, string>> = {
  kq: "library.ts",
  "kq/testing": "testing.ts",
};

/** Only the library creates and reads these types, so their contents may change. */
const OPAQUE = ["TopologyPlan"];
/** Programs pass these types back but do not create them, so they may gain members. */
const HANDLES = [
  "GlobalKTable",
  "KGroupedStream",
  "KStream",
  "KTable",
  "Secret",
  "ShareRecord",
  "Topology",
];

export interface Declarations {
  /** By place, such as `Admin.listTopics(0).timeoutMs` for a field of the first argument. */
  readonly facts: Record<string, string[]>;
  /** One line for each type that is used but not exported, or that the compiler cannot find. */
  readonly problems: string[];
}

/** Which side creates a value. It is unknown for a type that no signature uses. */
type Creator = "library" | "program" | "unknown";
const CALLER = {
  library: "program",
  program: "library",
  unknown: "unknown",
} as const;

/** Reads the declarations of the source tree in `root`. */
export async function readDeclarations(
  root: string,
  entries: Readonly<Record<string, string>> = ENTRIES,
): Promise<Declarations> {
  await using api = new ts.API({ tsserverPath: compilerPath(), cwd: root });
  const program = await api.createProgram(
    Object.values(entries).map((file) => resolve(root, file)),
    { strict: true, lib: ["lib.esnext.d.ts", "lib.webworker.d.ts"] },
  );
  const { checker } = program.getProject();
  const exports: Export[] = [];
  for (const [specifier, file] of Object.entries(entries)) {
    const module = await checker.getSymbolOfSourceFile(resolve(root, file));
    if (module === undefined) throw new Error(`${root} has no module ${file}`);
    await each(await checker.getExportsOfModule(module), async (alias) => {
      const symbol = alias.flags & ts.SymbolFlags.Alias
        ? await checker.getAliasedSymbol(alias)
        : alias;
      const flags = await checker.getSymbolFlags(alias, true);
      const isValue = (flags & ts.SymbolFlags.Value) !== 0;
      exports.push({ specifier, name: alias.name, symbol, isValue });
    });
  }
  return await new Reader(checker, exports).read();
}

interface Export {
  readonly specifier: string;
  readonly name: string;
  readonly symbol: ts.Symbol;
  readonly isValue: boolean;
}

/** Visits all items at once, so that the compiler gets their requests in batches. */
function each<T, R>(
  items: readonly T[],
  visit: (item: T, index: number) => Promise<R>,
): Promise<R[]> {
  return Promise.all(items.map(visit));
}

function isBuiltIn(symbol: ts.Symbol): boolean {
  return symbol.declarations.some(({ path }) => path.endsWith(".d.ts"));
}

class Reader {
  readonly #checker: ts.Checker;
  readonly #exports: readonly Export[];
  readonly #facts = new Map<string, Set<string>>();
  readonly #problems = new Set<string>();
  readonly #visited = new Map<ts.Symbol, Creator[]>();

  constructor(checker: ts.Checker, exports: readonly Export[]) {
    this.#checker = checker;
    this.#exports = exports;
  }

  async read(): Promise<Declarations> {
    await each(this.#exports, async ({ specifier, name, symbol, isValue }) => {
      this.#add(specifier, `exports ${name}`);
      if (!isValue) return;
      const type = await this.#checker.getTypeOfSymbol(symbol);
      await this.#place(`typeof ${name}`, type, "library");
    });
    await each(
      this.#exports.filter(({ symbol }) => symbol.flags & ts.SymbolFlags.Type),
      ({ symbol }) => this.#named(symbol, "unknown"),
    );
    return {
      facts: Object.fromEntries(
        [...this.#facts.keys()].sort().map((
          place,
        ) => [place, [...this.#facts.get(place)!].sort()]),
      ),
      problems: [...this.#problems].sort(),
    };
  }

  #add(place: string, fact: string): void {
    this.#facts.set(place, (this.#facts.get(place) ?? new Set()).add(fact));
  }

  /** Records the definition of one of the library's named types. */
  async #named(symbol: ts.Symbol, usedCreator: Creator): Promise<void> {
    const { name } = symbol;
    const creator = HANDLES.includes(name) ? "library" : usedCreator;
    const visited = this.#visited.get(symbol) ?? [];
    if (OPAQUE.includes(name) || visited.includes(creator)) return;
    this.#visited.set(symbol, [...visited, creator, "unknown"]);
    const found = this.#exports.find((each) => each.symbol === symbol);
    if (found === undefined) {
      this.#problems.add(
        `${name} of ${
          symbol.declarations[0].path
        } is used by a public type: export it`,
      );
    }
    // Two entries may export different types of one name.
    const isShadowed = found !== undefined &&
      found !== this.#exports.find((each) => each.name === found.name);
    const place = isShadowed ? `${found.specifier} ${name}` : name;
    const type = await this.#checker.getDeclaredTypeOfSymbol(symbol);
    await this.#typeParameters(
      place,
      type.isClassOrInterface()
        ? await type.getTypeParameters()
        : await type.getAliasTypeArguments(),
    );
    await this.#place(place, type, creator, symbol);
  }

  /** Records what a place may hold. `defined` is the named type that is being defined. */
  async #place(
    place: string,
    type: ts.Type,
    creator: Creator,
    defined?: ts.Symbol,
  ): Promise<void> {
    const names = await this.#alternatives(place, type, creator, defined);
    for (const name of names) this.#add(place, `may be ${name}`);
    if (creator === "program") return;
    // A result must not gain an alternative such as `null`, but a list of names or codes may grow.
    const kinds = names.map((name) => /^["\d-]/.test(name) ? "literal" : name);
    this.#add(place, `is only ${[...new Set(kinds)].sort().join(" | ")}`);
  }

  /** Returns a name for each alternative of a type, and records their contents. */
  async #alternatives(
    place: string,
    type: ts.Type,
    creator: Creator,
    defined?: ts.Symbol,
  ): Promise<string[]> {
    if (type.isErrorType()) this.#problems.add(`${place} has an unknown type`);
    const reference = await this.#referenceOf(type);
    if (reference !== null && reference.symbol !== defined) {
      const { symbol, typeArguments } = reference;
      await Promise.all([
        isBuiltIn(symbol) || this.#named(symbol, creator),
        each(
          typeArguments,
          (argument, i) =>
            this.#place(`${place} ${symbol.name}<${i}>`, argument, creator),
        ),
      ]);
      return [symbol.name];
    }
    if (type.isUnionType()) {
      // The origin still has the names of nested unions.
      const origin = await type.getOrigin();
      const parts = await (origin?.isUnionType() ? origin : type).getTypes();
      return (await each(
        parts,
        (part) => this.#alternatives(place, part, creator),
      )).flat();
    }
    if (type.isTupleType()) {
      const items = await this.#checker.getTypeArguments(type);
      await each(
        items,
        (item, i) => this.#place(`${place}[${i}]`, item, creator),
      );
      const { readonly } = await type.getTarget();
      return [`${readonly ? "readonly " : ""}tuple of ${items.length}`];
    }
    const parts = type.isIntersectionType() ? await type.getTypes() : [type];
    if (!parts.every((part) => part.isObjectType())) {
      return [await this.#checker.typeToString(type)];
    }
    await this.#members(place, type, creator);
    return ["object"];
  }

  /** The name and type arguments of a type; `null` if it is anonymous, or computed as by `Pick`. */
  async #referenceOf(
    type: ts.Type,
  ): Promise<{ symbol: ts.Symbol; typeArguments: readonly ts.Type[] } | null> {
    const alias = await type.getAliasSymbol();
    if (alias !== undefined && (!isBuiltIn(alias) || alias.name === "Record")) {
      return {
        symbol: alias,
        typeArguments: await type.getAliasTypeArguments(),
      };
    }
    if (!type.isClassOrInterface() && !type.isTypeReference()) return null;
    const symbol = await type.getSymbol();
    if (symbol === undefined) return null;
    const typeArguments = type.isTypeReference()
      ? await this.#checker.getTypeArguments(type)
      : [];
    return { symbol, typeArguments };
  }

  async #members(
    place: string,
    type: ts.Type,
    creator: Creator,
  ): Promise<void> {
    const required: string[] = [];
    await each(await type.getProperties(), async (property) => {
      if (await isHidden(property)) return;
      // The name of a symbol-keyed member ends with an id that differs between runs.
      const name = property.name.replace(/^__@(\w+)@\d+$/, "[$1]");
      if (property.flags & ts.SymbolFlags.Optional) {
        this.#add(`${place}.${name}`, "is optional");
      } else required.push(name);
      if (isBuiltIn(property)) return this.#add(place, `inherits ${name}`);
      const value = await this.#checker.getTypeOfSymbol(property);
      await this.#place(`${place}.${name}`, value, creator);
    });
    // A mapped type whose keys are a type parameter has no properties yet.
    if (type.isMappedType() && (await type.getProperties()).length === 0) {
      this.#add(
        place,
        `maps to ${await this.#checker.typeToString(
          await type.getTemplateType(),
        )}`,
      );
    }
    if (creator === "program") {
      this.#add(place, `requires only {${required.sort().join(", ")}}`);
    }
    await each(
      await type.getIndexInfos(),
      ({ valueType }) => this.#place(`${place}[key]`, valueType, creator),
    );
    await each(
      [
        ...await type.getCallSignatures(),
        ...await type.getConstructSignatures(),
      ],
      (signature, i) =>
        this.#signature(
          i === 0 ? place : `${place}#${i + 1}`,
          signature,
          creator,
        ),
    );
  }

  async #signature(
    place: string,
    signature: ts.Signature,
    creator: Creator,
  ): Promise<void> {
    await this.#typeParameters(place, await signature.getTypeParameters());
    const areOptional = await each(
      await signature.getParameters(),
      async (parameter, i) => {
        const type = await signature.getTypeParameterAtPosition(i);
        await this.#place(`${place}(${i})`, type, CALLER[creator]);
        const node = await parameter.valueDeclaration?.resolve();
        return node !== undefined && isParameterDeclaration(node) &&
          (node.questionToken ?? node.initializer ?? node.dotDotDotToken) !==
            undefined;
      },
    );
    // A program's callback may ignore a new argument.
    if (creator !== "program") {
      const least = areOptional.lastIndexOf(false) + 1;
      for (let count = least; count <= areOptional.length; count++) {
        this.#add(place, `takes ${count} arguments`);
      }
    }
    if (signature.hasRestParameter) this.#add(place, "takes more arguments");
    await this.#place(`${place}()`, await signature.getReturnType(), creator);
  }

  async #typeParameters(
    place: string,
    types: readonly ts.Type[],
  ): Promise<void> {
    await each(
      types.filter((type) => type.isTypeParameter()),
      async (type, i) => {
        const text = (part?: ts.Type) =>
          part ? this.#checker.typeToString(part) : "unknown";
        const at = `${place}<${i}>`;
        this.#add(at, `is ${await text(type)} of ${types.length}`);
        this.#add(at, `extends ${await text(await type.getConstraint())}`);
        const fallback = await type.getDefault();
        if (fallback) this.#add(at, `defaults to ${await text(fallback)}`);
      },
    );
  }
}

async function isHidden(property: ts.Symbol): Promise<boolean> {
  if (property.flags & ts.SymbolFlags.Prototype) return true;
  if (/^(__)?#/.test(property.name)) return true;
  if (isBuiltIn(property)) return false;
  const node = await property.valueDeclaration?.resolve();
  return node !== undefined && "modifierFlags" in node &&
    (Number(node.modifierFlags) &
        ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0;
}
