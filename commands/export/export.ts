// kq export

import { withAdmin } from "../../core/tools/connection/connect.ts";
import { SECTIONS } from "../../core/tools/apply/definition.ts";
import { exportCluster } from "../../core/tools/apply/export.ts";
import {
  connectionFlags,
  listingFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { toYaml } from "../../core/tools/cli/formats/rows.ts";
import { incompleteIfHidden } from "../../core/tools/access/visibility.ts";

export default command({
  details: `
    Leaves out topics whose names start with an underscore. Passwords cannot be read: each user
    refers to an environment variable instead.`,
  args: [],
  flags: {
    only: {
      kind: "choice",
      of: SECTIONS,
      many: true,
      value: "SECTION",
      doc: "Export only this section",
    },
    output: {
      kind: "choice",
      short: "o",
      of: ["yaml", "json"],
      default: "yaml",
      value: "FORMAT",
      doc: "Output format",
    },
    ...listingFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "DescribeConfigs Topic, Describe Topic",
    note:
      "for topics; in general, those of the commands that list each section",
  },
  examples: ["kq export > cluster.yaml", "kq export --only topics -o json"],
  run: async (context, { flags }) => {
    const sections = flags.only.length > 0 ? flags.only : SECTIONS;
    const document = await withAdmin(
      context,
      flags,
      async (admin) => {
        if (sections.includes("topics")) {
          await incompleteIfHidden(context, admin, "topics");
        }
        return await exportCluster(admin, sections, context.note);
      },
    );
    await context.out.text(
      flags.output === "json"
        ? `${JSON.stringify(document, null, 2)}\n`
        : await toYaml(document),
    );
  },
});
