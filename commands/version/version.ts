// kq version

import { buildInfo } from "../../core/tools/cli/build_info.ts";
import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";

/** A package has the texts, which its build puts in front of the program. */
const SOURCE_LICENSE =
  "See the files LICENSE and NOTICE. The source contains no libraries; deno.lock lists them.";

export default command({
  args: [],
  flags: {
    licenses: {
      kind: "switch",
      doc: "Print the licenses of kq and of the software that it contains",
    },
    ...outputFlags,
  },
  permissions: null,
  examples: ["kq version", "kq version -o json"],
  run: async ({ out }, { flags }) => {
    const { version, kind, commit } = buildInfo();
    const packed = globalThis as {
      KQ_LICENSES?: string;
    };
    const licenses = flags.licenses
      ? { licenses: (packed.KQ_LICENSES ?? SOURCE_LICENSE).trimEnd() }
      : null;
    if (flags.output !== "table" && flags.output !== "wide") {
      const { printDocument } = await import(
        "../../core/tools/cli/formats/rows.ts"
      );
      return await printDocument(out, flags.output, {
        version,
        kind,
        commit,
        ...licenses,
      });
    }
    const origin = commit === "" ? kind : `${kind}, commit ${commit}`;
    await out.line(`kq ${version} (${origin})`);
    if (licenses !== null) await out.line(`\n${licenses.licenses}`);
  },
});
