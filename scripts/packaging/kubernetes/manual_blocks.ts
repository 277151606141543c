// The code blocks of the manual's pages on Kubernetes, which the tasks run as they are written.

import { ok } from "node:assert/strict";
import { read } from "../../docs/manual.ts";

const PAGES = ["kubernetes", "kubernetes-operations"];

/** The blocks of one language below a heading. */
export function blocksOf(heading: string, language: string = "sh"): string[] {
  const section =
    PAGES.flatMap((page) => read(`docs/operate/${page}.md`).split(/^## /m))
      .find((text) => text.startsWith(`${heading}\n`)) ?? "";
  const blocks = [...section.matchAll(/```(\w+)\n(.*?)```/gs)].filter((block) =>
    block[1] === language
  ).map((block) => block[2]);
  ok(
    blocks.length > 0,
    `the manual has no ${language} block below "${heading}"`,
  );
  return blocks;
}
