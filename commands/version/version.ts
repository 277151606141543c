// kq version

import { buildInfo } from "../../core/tools/cli/build_info.ts";
import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";

export default command({
  args: [],
  flags: outputFlags,
  examples: ["kq version", "kq version -o json"],
  run: async ({ out }, { flags }) => {
    const { version, kind, commit } = buildInfo();
    if (flags.output !== "table" && flags.output !== "wide") {
      const { printDocument } = await import(
        "../../core/tools/cli/formats/rows.ts"
      );
      return await printDocument(out, flags.output, { version, kind, commit });
    }
    const origin = commit === "" ? kind : `${kind}, commit ${commit}`;
    await out.line(`kq ${version} (${origin})`);
  },
});
