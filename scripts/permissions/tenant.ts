// A tenant of a secured cluster, which has only the permissions that its current step needs.

import { notEqual } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { Grant } from "../../core/testing/fixtures/tenant_world.ts";
import { COMMAND_PERMISSIONS } from "./command_permissions.ts";
import { grantsOf, type Needs } from "./needs.ts";
import type { SecuredCluster } from "./secured_cluster.ts";

const FLAGS: Readonly<Record<string, string>> = {
  Topic: "--topic",
  Group: "--group",
  TransactionalId: "--transactional-id",
};
/** For ACLs and users to reach every node. */
export const PROPAGATION_MS = 500;

function aclOf(user: string, [operation, type, name]: Grant): string {
  const verb = operation.replace(/\B[A-Z]/g, "-$&").toLowerCase();
  const resource = type === "Cluster"
    ? "--cluster"
    : `${FLAGS[type]} ${name.replace(/(?<=.)\*$/, " --prefix")}`;
  return `${user} ${verb} ${resource}`;
}

export function needsOf(command: string): Needs {
  return COMMAND_PERMISSIONS[command]!.needs;
}

/** In its texts, `@` stands for its prefix, and `%` for that of the other tenant. */
export class Tenant {
  constructor(
    readonly cluster: SecuredCluster,
    readonly user: string,
    private readonly other: string,
  ) {}

  readonly named = (text: string): string =>
    text.replaceAll("@", `${this.user}-`).replaceAll("%", `${this.other}-`);

  /** Grants permissions, and revokes them afterwards. */
  readonly granted = async <T>(
    needs: Needs,
    run: () => Promise<T>,
  ): Promise<T> => {
    const { cluster, user } = this;
    const acls = grantsOf(this.named(needs), `${user}-`).map((grant) =>
      aclOf(user, grant)
    );
    for (const acl of acls) await cluster.must("admin", `acl add ${acl}`);
    await sleep(PROPAGATION_MS);
    const result = await run();
    for (const acl of acls) {
      await cluster.must("admin", `acl remove ${acl} --yes`);
    }
    return result;
  };

  /** Runs a command that must succeed, by default with the permissions of its row. */
  readonly step = (
    command: string,
    args: string,
    { needs = needsOf(command), stdin = "" } = {},
  ): Promise<string> =>
    this.granted(
      needs,
      () =>
        this.cluster.must(this.user, this.named(`${command} ${args}`), stdin),
    );

  /** Runs a command line that must fail. */
  readonly denied = (needs: Needs, line: string): Promise<void> =>
    this.granted(needs, async () => {
      const { exitCode } = await this.cluster.kq(
        this.user,
        this.named(line),
        "x\n",
      );
      notEqual(exitCode, 0, line);
    });
}
