// Checks the GitHub workflows with actionlint and zizmor, without contacting GitHub.
//
// usage: scripts/deno run -A scripts/checks/workflows.ts

import { execFileSync } from "node:child_process";
import { dirname } from "node:path";
import { filesOf } from "../harness/files.ts";
import { condaTool, pythonWith } from "../harness/install/install.ts";

const actionlint = await condaTool("actionlint", "actionlint=1.7.12");
const python = await pythonWith("zizmor", ["zizmor==1.34.0"]);
const workflows = [...filesOf(".github/workflows")];

execFileSync(actionlint, workflows, { stdio: "inherit" });
execFileSync(`${dirname(python)}/zizmor`, ["--offline", ".github"], {
  stdio: "inherit",
});
