import { ok, strictEqual } from "node:assert/strict";
import { commands } from "../../commands/mod.ts";
import { command } from "../../core/tools/cli/command.ts";
import { run } from "./bundle.ts";
import { manPages } from "./man_pages.ts";

Deno.test("every command has a manual page, which kq(1) names", async () => {
  const pages = await manPages(commands, new Date(0));
  strictEqual(pages.size, commands.length + 1);
  ok(pages.get("kq.1")!.includes("kq\\-topic\\-create(1)"));
  ok(pages.get("kq-topic-create.1")!.includes("\\-\\-partitions"));
});

Deno.test("man shows a page's texts as they were written", {
  ignore: await run("man", ["--version"]).then(() => false, () => true),
}, async () => {
  const details = ".so begins with a dot";
  const example = "kq try -f '%v\\n' ~/a `b`";
  const rows = { details, args: [], flags: {}, examples: [example] };
  const load = () =>
    Promise.resolve({ default: command({ ...rows, run: async () => {} }) });
  const table = [{ name: "try", summary: "Try it", load }];
  const page = (await manPages(table, new Date(0))).get("kq-try.1")!;
  const shown = await run("sh", ["-c", 'printf %s "$0" | man -l -', page]);
  for (const text of [details, example, "kq-try - Try it", "-h, --help"]) {
    ok(shown.includes(text), `${text} in ${shown}`);
  }
});
