// kq certs renew

import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { validityFlags } from "../../core/tools/site/certificate_authority.ts";
import { siteArgument, SiteFolder } from "../../core/tools/site/site_folder.ts";

export default command({
  details: `
    Writes a new tls.key and tls.crt to each node's folder in DIR. Copy them to the nodes, which
    load them within a minute, or at once after kq broker reload.

    A certificate keeps its names, and gets any new host of the node's advertised.listeners.`,
  args: [siteArgument],
  flags: { ...validityFlags, ...dryRunFlags, ...outputFlags },
  permissions: null,
  noUndo: "it writes local files, so keep a copy of the folder",
  examples: ["kq certs renew site"],
  run: async (context, { flags, args: [path] }) => {
    const site = new SiteFolder(context, path);
    const nodes = site.nodes();
    const authority = site.authority();
    for (const node of nodes) {
      if (site.isSignedBy("ca", node) || site.isSignedBy("ca.old", node)) {
        continue;
      }
      throw new ExitError(
        ExitCode.REFUSED,
        `${path}/${node.folder}/tls.crt is from another CA than ${path}/ca: renew it with that CA`,
      );
    }
    if (flags["dry-run"]) {
      return noteDryRun(
        context,
        `renew the certificates of ${nodes.map(({ host }) => host).join(", ")}`,
      );
    }
    const rows = [];
    for (const node of nodes) {
      const end = await site.issue(authority, node, flags.days);
      rows.push({
        node: node.id,
        file: `${path}/${node.folder}/tls.crt`,
        validUntil: end.toISOString(),
      });
    }
    await printRows(context.out, flags.output, {
      columns: [{ field: "node" }, { field: "file" }, { field: "validUntil" }],
      nameField: "file",
      rows,
    });
    await context.out.flush();
    context.note("copy the folders to their nodes, then run kq broker reload");
  },
});
