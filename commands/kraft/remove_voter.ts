// kq kraft remove-voter

import { errorOfCode } from "../../core/client/client_error.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from "../../core/platform/wire/kafka/messages/remove_raft_voter.ts";
import { ZERO_UUID } from "../../core/platform/wire/kafka/schema.ts";
import { withAdmin } from "../../core/tools/admin/connect.ts";
import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

const REMOVE_VOTER = exchange(removeRaftVoterRequest, removeRaftVoterResponse);

export default command({
  details:
    "Removes a controller from a dynamic quorum. Do this before you stop a node for good.\n" +
    "With controller.quorum.auto.join.enable=true, it becomes a voter again at its next start.",
  args: [{ name: "ID", doc: "The controller's node.id" }],
  flags: { ...dryRunFlags, ...connectionFlags },
  examples: ["kq kraft remove-voter 5"],
  run: async (context, { flags, args: [id] }) => {
    if (!/^\d{1,10}$/.test(id) || Number(id) >= 2 ** 31) {
      throw new UsageError(`ID: expected a node id, got ${JSON.stringify(id)}`);
    }
    if (flags["dry-run"]) return noteDryRun(context, `remove voter ${id}`);
    const { errorCode, errorMessage } = await withAdmin(
      context,
      flags,
      ({ cluster }) =>
        cluster.callAny(
          REMOVE_VOTER,
          { clusterId: null, voterId: Number(id), voterDirectoryId: ZERO_UUID },
          { deadlineMs: cluster.deadline() },
        ),
    );
    const error = errorOfCode(errorCode, errorMessage);
    if (error !== null) throw error;
    context.note(`controller ${id} is no longer a voter`);
  },
});
