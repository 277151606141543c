// README and the pages under docs/: generated parts match the code, links resolve, and no
// line is too wide for a terminal.

import { deepStrictEqual, ok } from "node:assert/strict";
import { formatMap } from "./layers.ts";

const ROOT = new URL("..", import.meta.url).pathname;
const LINE_WIDTH_MAX = 180;

const pages = new Map(
  [
    "README.md",
    "CONTRIBUTING.md",
    "SECURITY.md",
    "core/log/README.md",
    ...["docs", "docs/reference"].flatMap((folder) =>
      [...Deno.readDirSync(ROOT + folder)]
        .filter(({ name }) => name.endsWith(".md"))
        .map(({ name }) => `${folder}/${name}`)
    ),
  ].map((path) => [path, Deno.readTextFileSync(ROOT + path)]),
);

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

Deno.test("the map in docs/architecture.md is what scripts/layers.ts prints", () => {
  const page = rows(pages.get("docs/architecture.md")!);
  deepStrictEqual(rows(formatMap()).filter((row) => !page.includes(row)), []);
});

Deno.test("README links to every page under docs/", () => {
  const readme = pages.get("README.md")!;
  for (const path of pages.keys()) {
    if (path.startsWith("docs/")) ok(readme.includes(`(${path})`), path);
  }
});

Deno.test("links lead to existing files and headings", () => {
  const broken: string[] = [];
  for (const [path, text] of pages) {
    for (const [, link] of text.matchAll(/\]\(([^)\s]+)\)/g)) {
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

Deno.test("no line is too wide for a terminal", () => {
  const written = [...pages].filter(([path]) =>
    !path.startsWith("docs/reference/")
  );
  const wide = written.flatMap(([path, text]) =>
    text.split("\n").flatMap((line, index) =>
      [...line].length > LINE_WIDTH_MAX ? [`${path}:${index + 1}`] : []
    )
  );
  deepStrictEqual(wide, []);
});
