// kq kraft remove-voter

import { errorOfCode } from "../../core/client/client_error.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from "../../core/platform/wire/kafka/messages/remove_raft_voter.ts";
import { ZERO_UUID } from "../../core/platform/wire/kafka/schema.ts";
import { majorityOf } from "../../core/replication/metadata/quorum_voters.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  readVoters,
  type Voter,
} from "../../core/tools/health/quorum_health.ts";
import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { requireAlterCluster } from "../../core/tools/access/permissions.ts";
import { voterFindings } from "../../core/tools/health/voters.ts";

const REMOVE_VOTER = exchange(removeRaftVoterRequest, removeRaftVoterResponse);

export default command({
  details: `
    Removes a controller from a dynamic quorum. Do this before you stop a node for good. With
    controller.quorum.auto.join.enable=true, it becomes a voter again at its next start.`,
  args: [{ name: "ID", doc: "The controller's node.id" }],
  flags: { ...dryRunFlags, ...connectionFlags },
  permissions: { needs: "Alter Cluster" },
  noUndo: "the node must join the quorum as a new voter",
  examples: ["kq kraft remove-voter 5"],
  run: async (context, { flags, args: [id] }) => {
    if (!/^\d{1,10}$/.test(id) || Number(id) >= 2 ** 31) {
      throw new UsageError(`ID: expected a node id, got ${JSON.stringify(id)}`);
    }
    if (flags["dry-run"]) {
      await withAdmin(context, flags, async (admin) => {
        await requireAlterCluster(admin);
        // The leader's report shows a stopped voter only after seconds.
        const { absent } = await voterFindings(admin);
        checkRemoval(await readVoters(admin), absent, Number(id));
      });
      return noteDryRun(context, `remove voter ${id}`);
    }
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

/** For a dry run: RemoveRaftVoter cannot only validate. @throws {ExitError} */
function checkRemoval(
  voters: readonly Voter[],
  absent: readonly number[],
  id: number,
): void {
  const remaining = voters.filter((voter) => voter.id !== id);
  const offline = remaining.filter((voter) =>
    !voter.isOnline || absent.includes(voter.id)
  );
  const failure = (message: string) => new ExitError(ExitCode.FAILED, message);
  if (remaining.length === voters.length) {
    throw failure(`Node ${id} is not a voter.`);
  }
  if (remaining.length === 0) {
    throw failure(`Node ${id} is the last voter, so it cannot be removed.`);
  }
  if (remaining.length - offline.length < majorityOf(remaining.length)) {
    const ids = offline.map((voter) => voter.id).join(", ");
    throw failure(
      `A majority of the remaining voters must be running (offline: ${ids}); start or remove the offline voters first.`,
    );
  }
}
