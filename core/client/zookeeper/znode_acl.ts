// The ACLs that brokers set on the znodes they create if `zookeeper.set.acl` is on: all
// permissions for the brokers, and read permission for everyone except on sensitive
// znodes.
//
// Source: Kafka documentation, "Security: ZooKeeper Authentication"; observed in a
// ZooKeeper that Apache Kafka 3.9.1 uses.

import type { Acl } from "../../platform/wire/zookeeper/records.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";

/** Returns the ACL for a new znode. */
export type AclOf = (path: string) => readonly Acl[];

const ALL = 31;
const READ = 1;

/** The znode's creator, by all of its identities. */
const CREATOR: Acl = { perms: ALL, id: { scheme: "auth", id: "" } };
const READERS: Acl = { perms: READ, id: { scheme: "world", id: "anyone" } };

/** Old consumers keep their offsets there themselves. */
const OPEN_PATH = "/consumers";

/** Passwords, the credentials derived from them, and tokens. */
const SECRET_PATHS = [
  "/config/users",
  "/config/brokers",
  "/delegation_token/tokens",
];

/** The ACLs that brokers with credentials use. */
export const securedAcl: AclOf = (path) => {
  if (path === OPEN_PATH) return openAcl(path);
  return SECRET_PATHS.some((secret) => path.startsWith(secret))
    ? [CREATOR]
    : [CREATOR, READERS];
};

/** Anyone may do everything. */
export const openAcl: AclOf = () => [
  { perms: ALL, id: { scheme: "world", id: "anyone" } },
];

/** The top-level znodes of a Kafka cluster that `zookeeper.set.acl` protects. */
export const SECURED_ROOTS =
  /^(admin|brokers|cluster|config|controller(_epoch)?|delegation_token|feature|isr_change_notification|kafka-acl.*|kq|latest_producer_id_block|log_dir_event_notification|migration)$/;

/** Whether unauthenticated clients have more permissions on a znode than `securedAcl` gives. */
export function isOpen(path: string, acl: readonly Acl[]): boolean {
  const ofAnyone = (list: readonly Acl[]) =>
    list.reduce(
      (perms, each) => each.id.scheme === "world" ? perms | each.perms : perms,
      0,
    );
  return (ofAnyone(acl) & ~ofAnyone(securedAcl(path))) !== 0;
}

/** Finds open znodes among those that a cluster creates first and that matter most. */
export async function openZnodes(
  client: { getAcl(path: string): Promise<{ acl: readonly Acl[] }> },
): Promise<string[]> {
  const found: string[] = [];
  for (
    const path of [
      "/",
      "/brokers/topics",
      "/config/users",
      "/config/topics",
      "/kafka-acl",
      "/admin",
    ]
  ) {
    try {
      if (isOpen(path, (await client.getAcl(path)).acl)) found.push(path);
    } catch (error) {
      if (!isZkError(error, "NO_NODE", "NO_AUTH")) throw error;
    }
  }
  return found;
}
