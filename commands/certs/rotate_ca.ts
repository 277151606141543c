// kq certs rotate-ca

import { pemBlocks } from "../../core/platform/security/tls/pem.ts";
import { dryRunFlags } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import {
  siteArgument,
  SiteFolder,
  type SiteNode,
} from "../../core/tools/site/site_folder.ts";

export default command({
  details: `
    Replaces the CA without downtime, in three steps. After each, copy the folders to their nodes
    and run kq broker reload:

      kq certs rotate-ca DIR            creates a CA; every ca.crt trusts both
      kq certs renew DIR                once all clients have the new DIR/ca.crt
      kq certs rotate-ca DIR --finish   deletes the old CA`,
  args: [siteArgument],
  flags: {
    finish: {
      kind: "switch",
      doc: "Remove the old CA from the trust stores, and delete its key",
    },
    ...dryRunFlags,
  },
  permissions: null,
  noUndo: "it writes local files, so keep a copy of the folder",
  examples: ["kq certs rotate-ca site", "kq certs rotate-ca site --finish"],
  run: async (context, { flags, args: [path] }) => {
    const { host: { disk }, note } = context;
    const site = new SiteFolder(context, path);
    const nodes = site.nodes();
    if (flags.finish) {
      requireRenewed(site, nodes);
      if (flags["dry-run"]) return noteDryRun(context, `delete ${path}/ca.old`);
      await updateTrust(site, nodes, site.text("ca.old/ca.crt"));
      disk.removeTree(`${path}/ca.old`);
      return note(
        `removed the old CA: copy the folders to their nodes, and ${path}/ca.crt to the clients`,
      );
    }
    if (flags["dry-run"]) {
      return noteDryRun(context, `add a new CA to the trust stores in ${path}`);
    }
    // A second run completes the first, and creates no third CA.
    if (!site.has("ca.old")) disk.rename(`${path}/ca`, `${path}/ca.old`);
    if (site.has("ca/ca.crt")) {
      note("a replacement is already in progress: keeping its new CA");
    } else await site.writeAuthority();
    await updateTrust(site, nodes, "");
    note(
      `both CAs are trusted: copy the folders to their nodes, and ${path}/ca.crt to all clients, before kq certs renew`,
    );
  },
});

function requireRenewed(site: SiteFolder, nodes: readonly SiteNode[]): void {
  if (!site.has("ca.old")) {
    throw new ExitError(
      ExitCode.REFUSED,
      `the CA of ${site.path} is not being replaced: run this without --finish first`,
    );
  }
  const late = nodes.find((node) => site.isSignedBy("ca.old", node));
  if (late === undefined) return;
  throw new ExitError(
    ExitCode.REFUSED,
    `${site.path}/${late.folder}/tls.crt is still from the old CA: run kq certs renew first`,
  );
}

/** Adds the current CA to all trust stores. CAs that the operator has added stay. */
async function updateTrust(
  site: SiteFolder,
  nodes: readonly SiteNode[],
  removed: string,
): Promise<void> {
  const { certificate } = site.authority();
  for (
    const name of [
      "ca.crt",
      ...nodes.map(({ folder }) => `${folder}/ca.crt`),
    ]
  ) {
    const trusted = new Set(
      pemBlocks(`${site.text(name)}\n${certificate}`).map(({ text }) => text),
    );
    for (const { text } of pemBlocks(removed)) trusted.delete(text);
    await site.write(name, [...trusted].join(""));
  }
}
