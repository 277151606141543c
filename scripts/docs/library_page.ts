// The library API reference: `deno doc` finds the exports and their doc comments, and
// signatures are taken from the source.

import { fileURLToPath } from "node:url";
import { run } from "../packaging/bundle.ts";
import { code, escapeText, page, table } from "./markdown.ts";

const ROOT = new URL("../../", import.meta.url);

/** The clients are exported as aliases; their methods are in these classes. */
const CLIENT_FILES: Readonly<Record<string, string>> = {
  Producer: "core/client/producer.ts",
  Consumer: "core/client/consumer.ts",
  GroupConsumer: "core/client/group_consumer.ts",
  ShareConsumer: "core/client/share/share_consumer.ts",
  Admin: "core/client/admin.ts",
};

/** The part of a declaration or a member in the output of `deno doc --json` that is used. */
interface Documented {
  readonly name?: string;
  readonly kind?: string;
  readonly accessibility?: string;
  readonly isStatic?: boolean;
  readonly location: { readonly filename: string; readonly line: number };
  readonly jsDoc?: { readonly doc?: string };
  readonly def?: {
    readonly methods?: Documented[];
    readonly properties?: Documented[];
  };
}

interface ExportedSymbol {
  readonly name: string;
  readonly declarations: readonly Documented[];
}

/** The source of a declaration up to its body or its end, on one line. */
function signatureOf({ location, kind }: Documented): string {
  const text = Deno.readTextFileSync(new URL(location.filename)).split("\n")
    .slice(location.line).join("\n").replace(/\/\*\*[^]*?\*\//g, "");
  let depth = 0;
  let end = 0;
  for (; end < text.length; end++) {
    const character = text[end];
    const isBody = character === "{" && kind !== "typeAlias" &&
      !/[:|&=>] $/.test(text.slice(end - 2, end).replace("> ", ""));
    const isValue = character === "=" && text[end + 1] === " " &&
      kind !== "typeAlias";
    if (depth === 0 && (character === ";" || isBody || isValue)) break;
    if ("({[<".includes(character)) depth++;
    else if (")}]>".includes(character) && text[end - 1] !== "=") depth--;
  }
  return text.slice(0, end).replace(/\b(export|readonly|async|override) /g, "")
    .replace(/\s+/g, " ").replace(/([(<]) /g, "$1").replace(/,? ([)>])/g, "$1")
    .trim();
}

/** A doc comment without its examples that only run inside this repository. */
function docOf({ jsDoc }: Documented): string {
  return (jsDoc?.doc ?? "").replace(/```ts\n[^]*?```/g, "").trim();
}

/** Whether a client's alias, as in `Pick<Class, "a" | typeof Symbol.b>`, lists a member. */
function isListed(alias: string, { name = "" }: Documented): boolean {
  return alias.includes(
    name.startsWith("[") ? `typeof ${name.slice(1, -1)}` : `"${name}"`,
  );
}

function section(
  { name, declarations }: ExportedSymbol,
  declaration: Documented,
): string[] {
  const { properties = [], methods = [] } = declaration.def ?? {};
  const alias = name in CLIENT_FILES ? signatureOf(declarations[0]) : null;
  const members = [...properties, ...methods].filter((member) =>
    member.accessibility === undefined && !member.name?.startsWith("#") &&
    (alias === null || isListed(alias, member))
  );
  const undescribed = [declaration, ...members].filter((each) =>
    (each.kind === "function" || methods.includes(each)) && docOf(each) === ""
  ).map(({ location }) => `${location.filename}:${location.line + 1}`);
  if (undescribed.length > 0) {
    throw new Error(
      `${name} is public: add a description at ${undescribed.join(", ")}`,
    );
  }
  const signature = signatureOf(declaration);
  return [
    `### ${name}`,
    `\`\`\`ts\n${
      alias === null ? signature : signature.replace("class", "interface")
    }\n\`\`\``,
    docOf(declaration),
    members.length === 0 ? "" : table(
      ["member", "meaning"],
      members.map((
        member,
      ) => [
        code(signatureOf(member)),
        escapeText(docOf(member).split("```")[0]),
      ]),
    ),
  ];
}

/** The text of docs/reference/library.md. */
export async function libraryPage(
  entries: Readonly<Record<string, string>>,
): Promise<string> {
  const files = [...Object.values(entries), ...Object.values(CLIENT_FILES)];
  const { nodes } = JSON.parse(
    await run(Deno.execPath(), ["doc", "--quiet", "--json", ...files], {
      cwd: fileURLToPath(ROOT),
    }),
  );
  const symbolsOf = (file: string): ExportedSymbol[] =>
    nodes[new URL(file, ROOT).href].symbols;
  const all = Object.keys(nodes).flatMap((url) =>
    nodes[url].symbols as ExportedSymbol[]
  );
  const declarationOf = ({ name, declarations }: ExportedSymbol): Documented =>
    (name in CLIENT_FILES ? symbolsOf(CLIENT_FILES[name]) : all)
      .filter((symbol) => symbol.name === name).flatMap((symbol) =>
        symbol.declarations
      )
      .find((each) =>
        name in CLIENT_FILES ||
        declarations[0].kind === "reference" && each.kind !== "reference"
      ) ??
      declarations[0];
  const order = ({ name, declarations }: ExportedSymbol) =>
    `${
      /^(create|start)/.test(name)
        ? 0
        : name in CLIENT_FILES
        ? 1
        : declarations[0].kind === "function"
        ? 2
        : 3
    }${name}`;
  return page("Library API reference", [
    "See the guides for the [client library](../develop/client-library.md) and for [streams](../develop/streams.md).",
    ...Object.entries(entries).flatMap(([specifier, file]) => [
      `## ${code(specifier)}`,
      ...symbolsOf(file).toSorted((a, b) => order(a) < order(b) ? -1 : 1)
        .flatMap((symbol) => section(symbol, declarationOf(symbol))),
    ]),
  ]);
}
