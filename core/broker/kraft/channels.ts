// Maps the ensemble's three ports to channels of the one controller port.
//
// The ensemble sees a voter as the host `ID@HOST:PORT`, with the channel numbers as its
// ports. `QuorumNet` translates these addresses to connections.

import { type Voter } from "../../platform/config/broker/kraft_settings.ts";
import {
  type Member,
  QuorumConfig,
} from "../../ensemble/quorum/quorum_config.ts";
import type { Address } from "../../platform/host/host.ts";

/** The values of `channel` in OpenQuorumChannel. */
export const Channel = {
  /** Only describes the controller. */
  none: 0,
  session: 1,
  replication: 2,
  election: 3,
  /** Not of the ensemble; see relay_protocol.ts. */
  relay: 4,
} as const;

/** A voter as a member of the ensemble. */
export function memberOf({ id, host, port }: Voter): Member {
  const name = `${id}@${host}:${port}`;
  return {
    id,
    type: "participant",
    client: { host: name, port: Channel.session },
    quorum: { host: name, port: Channel.replication },
    election: { host: name, port: Channel.election },
  };
}

/** The voter that an address of the ensemble belongs to. */
export function voterAt({ host: name }: Address): Voter {
  const at = name.indexOf("@");
  const colon = name.lastIndexOf(":");
  return {
    id: Number(name.slice(0, at)),
    host: name.slice(at + 1, colon),
    port: Number(name.slice(colon + 1)),
  };
}

/** The first configuration of an ensemble of these voters. */
export function ensembleOf(voters: readonly Voter[]): QuorumConfig {
  return new QuorumConfig(voters.map(memberOf), 0n);
}

/** The voters of an ensemble, ordered by id. */
export function votersOf({ members }: QuorumConfig): Voter[] {
  return [...members.values()].map(({ quorum }) => voterAt(quorum));
}
