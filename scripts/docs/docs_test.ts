// README and the manual: a search answers common questions, links resolve, and
// no line is too wide for a terminal.

import { deepStrictEqual, ok } from "node:assert/strict";
import { filesOf } from "../harness/files.ts";
import { GENERATED, manual, read, ROOT } from "./manual.ts";
import { formatMap } from "../lint/layers.ts";

const LINE_WIDTH_MAX = 180;
const SECTIONS = ["develop", "internals", "operate", "reference", "start"];

const pages = new Map([
  ...manual,
  ...[
    ...GENERATED,
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "SECURITY.md",
    "core/log/README.md",
    "scripts/conformance/README.md",
    "scripts/packaging/README.md",
  ].map((path) => [path, read(path)] as const),
]);

/** A question, the word that its asker would search for, and a part of the answer. */
const QUESTIONS = [
  ["How do I restart without downtime?", "rolling restart", "restart-order"],
  ["How do I remove a broker?", "decommission", "kq broker remove"],
  ["How do I add replicas?", "replication factor", "--replication-factor 3"],
  ["How much RAM does a broker need?", "memory", "page cache"],
  ["What if a disk fills up?", "full disk", "log.dirs.min.free.bytes"],
  ["Can I get a deleted topic back?", "deleted topic", "kq topic undelete"],
  ["How do I renew a certificate?", "renew", "kq broker reload"],
  ["How do I limit a noisy client?", "throttle", "kq quota set"],
  ["How do I collect metrics?", "Prometheus", "http.metrics.open=true"],
  ["Why do consumers fall behind?", "consumer lag", "--sample"],
  ["Who deleted this topic?", "audit", "__kq_audit"],
  ["How do I restore yesterday's data?", "point-in-time", "--until"],
  ["Can I go back to Apache Kafka?", "roll back", "kq kraft export"],
  ["How do I erase a person's data?", "GDPR", "erase-key.sh"],
  ["How do I get a broker for a test?", "integration test", "throwaway"],
  ["How do I read a topic again?", "replay", "replay.sh"],
  ["How do I get past a record that crashes?", "poison", "skip-poison-record"],
  ["Where do failed jobs go?", "dead letter", "kq queue redrive"],
  ["How do I avoid duplicates?", "exactly once", "exactly_once_v2"],
  ["How do I read Avro records?", "Avro", "--decode"],
  ["How do I send larger records?", "message size", "max.message.bytes"],
];

/** Table rows without the padding that the formatter adds. */
function rows(markdown: string): string[] {
  return markdown.split("\n").filter((line) => line.startsWith("|"))
    .map((line) => line.replace(/ +/g, " ").replace(/-+/g, "---"));
}

/** A heading's anchor, as GitHub generates it. */
function anchorOf(heading: string): string {
  return heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");
}

function anchorsOf(markdown: string): string[] {
  const text = markdown.replace(/^```.*?^```/gms, "");
  return [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    anchorOf(heading)
  );
}

/** A path with `..` resolved. */
function resolve(from: string, to: string): string {
  return new URL(to, `file:///${from}`).pathname.slice(1);
}

function exists(path: string): boolean {
  try {
    Deno.statSync(ROOT + path);
    return true;
  } catch {
    return false;
  }
}

Deno.test("the map in docs/internals/architecture.md is what scripts/lint/layers.ts prints", () => {
  const page = rows(pages.get("docs/internals/architecture.md")!);
  deepStrictEqual(rows(formatMap()).filter((row) => !page.includes(row)), []);
});

Deno.test("README links to five sections, and each index to its pages", () => {
  for (const section of SECTIONS) {
    ok(pages.get("README.md")!.includes(`(docs/${section}/README.md)`));
  }
  for (const path of pages.keys()) {
    const [top, section, name, subpage] = path.split("/");
    if (top !== "docs" || name === "README.md") continue;
    ok(SECTIONS.includes(section), path);
    const [index, link] = subpage === undefined
      ? ["README", `(${name})`]
      : [name, `(${name}/${subpage}#`];
    ok(pages.get(`docs/${section}/${index}.md`)!.includes(link), path);
  }
});

Deno.test("a search of the guides finds the section that answers a question", () => {
  const sections = [...manual]
    .filter(([path]) => /^docs\/(start|develop|operate)\//.test(path))
    .filter(([path]) => !path.endsWith("upgrading.md"))
    .flatMap(([, text]) => text.split(/^(?=##+ )/m))
    .map((text) => text.replace(/\s+/g, " "));
  const missing = QUESTIONS.filter(([, word, fact]) =>
    !sections.some((text) =>
      text.toLowerCase().includes(word.toLowerCase()) && text.includes(fact)
    )
  );
  deepStrictEqual(missing, []);
});

Deno.test("pages for users do not cite scripts/", () => {
  const citing = [...manual].filter(([path, text]) =>
    /^docs\/(?!internals)/.test(path) &&
    // A link may lead to test results there, and a comment is not shown.
    text.replace(/\]\([^)]*README\.md\)|<!--.*-->/g, "").includes("scripts/")
  );
  deepStrictEqual(citing.map(([path]) => path), []);
});

Deno.test("links lead to existing files and headings", () => {
  const broken: string[] = [];
  for (const [path, text] of pages) {
    const prose = text.replace(/^ *```.*?^ *```/gms, "");
    for (const [, link] of prose.matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^https?:/.test(link)) continue;
      const [file, anchor] = link.split("#");
      const target = file === "" ? path : resolve(path, file);
      const isThere = exists(target) &&
        (anchor === undefined ||
          anchorsOf(pages.get(target) ?? "").includes(anchor));
      if (!isThere) broken.push(`${path}: ${link}`);
    }
  }
  deepStrictEqual(broken, []);
});

/** A page that the product cites, with an anchor, or a quoted heading before or after it. */
const CITATION =
  /(?:"(?<before>[^"\n]+)" in )?(?:docs|\/usr\/share\/doc\/kq)\/(?<page>[\w/-]+\.md)(?:#(?<anchor>[\w-]+)|, "(?<after>[^"\n]+)")?/g;

Deno.test("the pages and headings that messages, help and comments cite exist", () => {
  const broken: string[] = [];
  const forms = new Set<string>();
  const files = [
    "commands",
    "core",
    "deploy",
    "examples/runbooks",
    "scripts/packaging/debian",
  ]
    .flatMap((folder) => [...filesOf(ROOT + folder)]);
  for (const file of files) {
    const text = Deno.readTextFileSync(file);
    if (!text.includes(".md")) continue;
    // A citation may continue in the next string or comment line.
    const joined = text.replace(/["'`] \+\s+["'`]/g, "").replace(
      /\n *(\/\/|#|\*) /g,
      " ",
    ).replaceAll('\\"', '"');
    for (const { 0: citation, groups } of joined.matchAll(CITATION)) {
      const page = pages.get(`docs/${groups!.page}`);
      const form = ["before", "anchor", "after"].find((name) => groups![name]);
      forms.add(form ?? "page");
      const isThere = page !== undefined &&
        (form === undefined ||
          anchorsOf(page).includes(anchorOf(groups![form])));
      if (!isThere) broken.push(`${file.slice(ROOT.length)}: ${citation}`);
    }
  }
  deepStrictEqual(broken, []);
  deepStrictEqual([...forms].sort(), ["after", "anchor", "before", "page"]);
});

Deno.test("no line is too wide for a terminal", () => {
  const written = [...pages].filter(([path]) => !GENERATED.includes(path));
  const wide = written.flatMap(([path, text]) =>
    // A transcript's lines are as wide as kq prints them.
    text.replace(/```console.*?```/gs, (block) => block.replace(/.+/g, ""))
      .split("\n").flatMap((line, index) =>
        [...line].length > LINE_WIDTH_MAX ? [`${path}:${index + 1}`] : []
      )
  );
  deepStrictEqual(wide, []);
});
