// kq cluster claim-store

import type { Admin } from "../../core/client/admin.ts";
import { errorOfCode } from "../../core/client/client_error.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import {
  claimTieredStoreRequest,
  claimTieredStoreResponse,
} from "../../core/platform/wire/kafka/messages/store_claims.ts";
import {
  requireConfirmation,
  withAdmin,
} from "../../core/tools/admin/connect.ts";
import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

const CLAIM = exchange(claimTieredStoreRequest, claimTieredStoreResponse);

export default command({
  details:
    "Brokers stop tiering if remote.log.storage.url is empty, is an old " +
    "copy, or was last\nwritten by another cluster, and after a move or a copy of all their data. This command\n" +
    "accepts the store as it is. Any other cluster that uses it stops " +
    "tiering, and this\ncluster's retention applies to its objects.",
  args: [],
  flags: {
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    ...dryRunFlags,
    ...connectionFlags,
  },
  examples: ["kq cluster claim-store --dry-run"],
  run: (context, { flags }) =>
    withAdmin(context, flags, async (admin) => {
      const { url, mismatch } = await claim(admin, true);
      if (mismatch === "") {
        return context.note(`${url} needs no claim: this cluster can use it`);
      }
      context.note(`${url} ${mismatch}`);
      if (flags["dry-run"]) return noteDryRun(context, `claim ${url}`);
      await requireConfirmation(
        context,
        flags.yes,
        `Claim ${url} for this cluster?`,
      );
      await claim(admin, false);
      context.note(`claimed ${url}`);
    }),
});

async function claim({ cluster }: Admin, validateOnly: boolean) {
  const response = await cluster.callAny(CLAIM, { validateOnly }, {
    deadlineMs: cluster.deadline(),
  });
  const error = errorOfCode(response.errorCode, response.errorMessage);
  if (error !== null) throw error;
  return response;
}
