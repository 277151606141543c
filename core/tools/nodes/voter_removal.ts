// Removes voters from the metadata quorum, and checks beforehand that it keeps its majority.

import type { Admin } from "../../client/admin.ts";
import { asError, errorOfCode } from "../../client/client_error.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import type { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from "../../platform/wire/kafka/messages/remove_raft_voter.ts";
import { ZERO_UUID } from "../../platform/wire/kafka/schema.ts";
import { majorityOf } from "../../replication/metadata/quorum_voters.ts";
import {
  describeQuorum,
  readVoters,
  type Voter,
} from "../health/quorum_health.ts";
import { type VoterFindings, voterFindings } from "../health/voters.ts";
import { ifAvailable } from "../topics/replica_status.ts";

const REMOVE_VOTER = exchange(removeRaftVoterRequest, removeRaftVoterResponse);

export interface ProbedVoter extends Voter {
  /** The running voters that it cannot connect to, and that cannot connect to it. */
  readonly cutFrom: readonly number[];
}

/** Also asks the voters themselves, because the leader's report shows a stop only after seconds. */
export async function probeVoters(admin: Admin): Promise<ProbedVoter[]> {
  return await votersWith(admin, await voterFindings(admin));
}

/** As `quorumLoss`, but only while a link is cut. The quorum's leader checks the other cases itself. */
export async function quorumLossByCut(
  admin: Admin,
  voterId: number,
): Promise<string | null> {
  const findings = await voterFindings(admin);
  if (findings.blocked.length === 0) return null;
  return await votersWith(admin, findings).then(
    (voters) => quorumLoss(voters, [voterId]),
    (error) =>
      `A link to a voter is cut (see kq cluster health), and the voters cannot be read: ${
        asError(error).message
      }`,
  );
}

async function votersWith(
  admin: Admin,
  { absent, blocked, brokerId }: VoterFindings,
): Promise<ProbedVoter[]> {
  const unreachedBy = (id: number): number[] =>
    blocked.filter(({ nodeId }) => nodeId === id).map(({ voterId }) => voterId);
  return (await readVoters(admin, brokerId)).map((voter) => ({
    ...voter,
    isOnline: voter.isOnline && !absent.includes(voter.id),
    cutFrom: unreachedBy(voter.id).filter((id) =>
      unreachedBy(id).includes(voter.id)
    ),
  }));
}

/** Why the quorum would not survive without these voters; `null` if it would. */
export function quorumLoss(
  voters: readonly ProbedVoter[],
  ids: readonly number[],
): string | null {
  const remaining = voters.filter(({ id }) => !ids.includes(id));
  if (remaining.length === voters.length) return null;
  if (remaining.length === 0) {
    return `Node ${
      voters.at(-1)!.id
    } is the last voter, so it cannot be removed.`;
  }
  const offline = remaining.filter(({ isOnline }) => !isOnline).map(({ id }) =>
    id
  );
  return remaining.length - offline.length >= majorityOf(remaining.length)
    ? cutProblem(remaining)
    : `A majority of the remaining voters must be running (offline: ${
      offline.join(", ")
    }); start or remove the offline voters first.`;
}

/** A quorum needs a leader that reaches a majority. */
function cutProblem(voters: readonly ProbedVoter[]): string | null {
  const online = voters.filter(({ isOnline }) => isOnline);
  const canLead = ({ cutFrom }: ProbedVoter): boolean =>
    online.filter(({ id }) => !cutFrom.includes(id)).length >=
      majorityOf(voters.length);
  return online.some(canLead)
    ? null
    : `The remaining voters ${
      online.map(({ id }) => id).join(", ")
    } cannot all reach each other, so they could not elect a leader; repair the links that kq cluster health names first.`;
}

/** @returns The error of the response, or `null`. */
export async function removeVoter(
  admin: Admin,
  voterId: number,
): Promise<KafkaError | null> {
  const { cluster } = admin;
  // Apache Kafka identifies a voter by its directory too.
  const voters = await ifAvailable(
    describeQuorum(admin).then(({ state }) => [...state.currentVoters]),
  );
  const voterDirectoryId =
    voters.find(({ replicaId }) => replicaId === voterId)?.replicaDirectoryId ??
      ZERO_UUID;
  const { errorCode, errorMessage } = await cluster.callAny(
    REMOVE_VOTER,
    { clusterId: null, voterId, voterDirectoryId },
    { deadlineMs: cluster.deadline() },
  );
  return errorOfCode(errorCode, errorMessage);
}
