// Writes or checks the generated pages under docs/reference/: see scripts/reference.

import { commandsPage } from "./commands_page.ts";
import { libraryPage } from "./library_page.ts";
import { settingsPage } from "./settings_page.ts";
import { permissionsPage } from "./permissions_page.ts";
import { sqlFunctionsPage } from "./sql_functions_page.ts";
import { eventsPage } from "./events_page.ts";

const pages: Record<string, string> = {
  "docs/reference/commands.md": await commandsPage(),
  "docs/reference/events.md": eventsPage(),
  "docs/reference/permissions.md": permissionsPage(),
  "docs/reference/settings.md": settingsPage(),
  "docs/reference/sql-functions.md": sqlFunctionsPage(),
  "docs/reference/library.md": await libraryPage({
    kq: "library.ts",
    "kq/testing": "testing.ts",
  }),
};

await Deno.mkdir("docs/reference", { recursive: true });
for (const [path, text] of Object.entries(pages)) {
  if (!Deno.args.includes("--check")) await Deno.writeTextFile(path, text);
  else if (await Deno.readTextFile(path).catch(() => "") !== text) {
    console.error(`error: ${path} is out of date: run scripts/reference`);
    Deno.exitCode = 1;
  }
}
