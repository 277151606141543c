// SCRAM credentials: the data derived from each user's password, stored by mechanism in
// the user's config.
//
// A user is looked up at each authentication, so that a new password takes effect at
// once. If the coordinator does not respond, the last value read is used, so a user who
// could authenticate a moment ago still can.

import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import {
  parseScramCredential,
  type ScramMechanism,
} from "../../platform/security/sasl/scram_credential.ts";
import type { ScramAccount } from "../../platform/security/sasl/scram_server.ts";

/** The maximum number of cached users; the least recently authenticated are evicted. */
const REMEMBERED_MAX = 10_000;

export class ScramCredentials {
  readonly #cluster: Pick<ClusterMembership, "clientEntity">;
  /** Existing users, as they were last read. */
  readonly #known = new Map<string, ConfigOverrides>();

  constructor(cluster: Pick<ClusterMembership, "clientEntity">) {
    this.#cluster = cluster;
  }

  /**
   * Finds a user.
   *
   * @returns `null` if there is none with a password for the mechanism.
   */
  async find(
    user: string,
    mechanism: ScramMechanism,
  ): Promise<ScramAccount | null> {
    const kept = (await this.#read(user)).get(mechanism.name);
    const credential = kept === undefined ? null : parseScramCredential(kept);
    return credential === null ? null : { credential, user, endsMs: null };
  }

  async #read(user: string): Promise<ConfigOverrides> {
    const before = this.#known.get(user);
    try {
      const config = await this.#cluster.clientEntity({ user });
      this.#known.delete(user);
      if (config.size > 0) this.#known.set(user, config);
      if (this.#known.size > REMEMBERED_MAX) {
        this.#known.delete(this.#known.keys().next().value!);
      }
      return config;
    } catch (error) {
      if (before === undefined) throw error;
      return before;
    }
  }
}
