// SCRAM credentials: the data derived from each user's password, stored by mechanism in
// the user's config.
//
// A user is looked up at each authentication, so that a new password takes effect at once. If the
// metadata quorum does not respond, the broker uses its own copy of the users, as Apache Kafka
// always does. Clients and the operator can then still connect.

import { withDeadline } from "../../platform/host/deadline.ts";
import type { Clock } from "../../platform/host/host.ts";
import {
  parseScramCredential,
  type ScramMechanism,
} from "../../platform/security/sasl/scram_credential.ts";
import type { ScramAccount } from "../../platform/security/sasl/scram_server.ts";
import type { ConfigOverrides } from "../../replication/metadata/cluster_image.ts";
import type { ClientEntityConfig } from "../../replication/metadata/entity_admin.ts";

/** Far below the clients' timeouts for a new connection. */
const LOOKUP_MAX_MS = 1000;

/** `null` if the user has no password for the mechanism. */
export function scramAccount(
  user: string,
  config: ConfigOverrides,
  mechanism: ScramMechanism,
): ScramAccount | null {
  const stored = config.get(mechanism.name);
  const credential = stored === undefined ? null : parseScramCredential(stored);
  return credential === null ? null : { credential, user, endsMs: null };
}

export class ScramCredentials {
  readonly #clock: Clock;
  readonly #lookUp: (user: string) => Promise<ConfigOverrides>;
  readonly #users = new Map<string, ConfigOverrides>();

  constructor(
    clock: Clock,
    lookUp: (user: string) => Promise<ConfigOverrides>,
  ) {
    this.#clock = clock;
    this.#lookUp = lookUp;
  }

  /** Replaces the copy of the users. Call it after each change. */
  update(entities: readonly ClientEntityConfig[]): void {
    this.#users.clear();
    for (const { entity: { user, clientId }, config } of entities) {
      if (typeof user === "string" && clientId === undefined) {
        this.#users.set(user, config);
      }
    }
  }

  /** @throws {Error} If the lookup fails for a user that the copy lacks, and that may be new. */
  async find(
    user: string,
    mechanism: ScramMechanism,
  ): Promise<ScramAccount | null> {
    const lookup = this.#lookUp(user);
    const current = await withDeadline(
      this.#clock,
      LOOKUP_MAX_MS,
      lookup,
      () => null,
    )
      .catch(() => null);
    return scramAccount(
      user,
      current ?? this.#users.get(user) ?? await lookup,
      mechanism,
    );
  }
}
