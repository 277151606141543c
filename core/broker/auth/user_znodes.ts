// Manages SASL users directly on a coordinator that no broker uses yet. The first user
// can then exist before the first broker, which may require authentication from all
// clients.

import { saltedPassword } from "../../client/admin/users.ts";
import type {
  ItemResult,
  ScramUser,
  UserPassword,
} from "../../client/admin/types.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Host } from "../../platform/host/host.ts";
import {
  formatScramCredential,
  SCRAM_MECHANISMS,
  scramIterations,
} from "../../platform/security/sasl/scram_credential.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import {
  changeClientEntity,
  readClientEntities,
} from "../../replication/metadata/entity_admin.ts";
import { CONFIG_CHANGES } from "../../replication/metadata/znode_layout.ts";

const SALT_BYTES = 32;

export class UserZnodes {
  readonly #host: Pick<Host, "randomBytes">;
  readonly #znodes: ZnodeClient;

  private constructor(host: Pick<Host, "randomBytes">, znodes: ZnodeClient) {
    this.#host = host;
    this.#znodes = znodes;
  }

  /** Creates the parent znodes of users if no broker has done so yet. */
  static async open(
    host: Pick<Host, "randomBytes">,
    znodes: ZnodeClient,
  ): Promise<UserZnodes> {
    for (const path of ["/config", "/config/users", CONFIG_CHANGES]) {
      try {
        await znodes.create(path, null, "persistent");
      } catch (error) {
        if (!isZkError(error, "NODE_EXISTS")) throw error;
      }
    }
    return new UserZnodes(host, znodes);
  }

  async list(): Promise<ScramUser[]> {
    const all = await readClientEntities(this.#znodes);
    return all.flatMap(({ entity: { user, clientId }, config }) => {
      if (typeof user !== "string" || clientId !== undefined) return [];
      const credentials = SCRAM_MECHANISMS.flatMap(({ name }) => {
        const kept = config.get(name);
        return kept === undefined
          ? []
          : [{ mechanism: name, iterations: scramIterations(kept) }];
      });
      return credentials.length === 0 ? [] : [{ name: user, credentials }];
    });
  }

  async setPasswords(
    passwords: readonly UserPassword[],
  ): Promise<ItemResult[]> {
    for (const { name, password, credentials } of passwords) {
      const kept = credentials.map(({ mechanism, iterations }) => {
        const row = SCRAM_MECHANISMS.find((each) => each.name === mechanism)!;
        const salt = this.#host.randomBytes(SALT_BYTES);
        const salted = saltedPassword(row, password, iterations, salt);
        return [mechanism, formatScramCredential(row, salted)] as const;
      });
      await changeClientEntity(
        this.#znodes,
        { user: name },
        (now) => new Map([...now, ...kept]),
      );
    }
    return passwords.map(({ name }) => ({ name, error: null }));
  }

  async delete(users: readonly ScramUser[]): Promise<ItemResult[]> {
    for (const { name, credentials } of users) {
      const gone = new Set<string>(credentials.map((each) => each.mechanism));
      await changeClientEntity(
        this.#znodes,
        { user: name },
        (now) => new Map([...now].filter(([key]) => !gone.has(key))),
      );
    }
    return users.map(({ name }) => ({ name, error: null }));
  }
}
