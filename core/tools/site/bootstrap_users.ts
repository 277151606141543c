// The users in a site's `bootstrap.checkpoint` files. Nodes that all start on empty disks create
// these users again, so the files must not keep a password that has been revoked.

import { bootstrapCheckpoint } from "../../broker/kraft/format.ts";
import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { mechanismOf, saltedPassword } from "../../client/admin/users.ts";
import { asError } from "../../client/client_error.ts";
import {
  BOOTSTRAP_CHECKPOINT,
  readMetadataLog,
} from "../../log/metadata_log/read_log.ts";
import { encodeHex } from "../../platform/base/bytes.ts";
import type { Secret } from "../../platform/config/secret.ts";
import type { Host } from "../../platform/host/host.ts";
import {
  SCRAM_ITERATIONS_MIN,
  type ScramCredential,
  scramCredential,
} from "../../platform/security/sasl/scram_credential.ts";
import type { OnUserChanged } from "../apply/apply.ts";
import type { CommandContext } from "../cli/command.ts";
import type { ConnectionFlags } from "../cli/connection.ts";
import { absolute } from "./certificate_authority.ts";
import { SiteFolder } from "./site_folder.ts";
import { folderOf } from "../../platform/host/paths.ts";

export const MECHANISM = "SCRAM-SHA-512";
/** The nodes use one user at a time, so that the other's password can change. */
export const NODE_USERS = ["node-a", "node-b"] as const;
export const PASSWORD_FILES: Readonly<Record<string, string>> = {
  admin: "admin.password",
  backup: "backup/backup.password",
  metrics: "metrics.password",
};

const SECRET_BYTES = 32;
const USERS_DIRECTORY = "bootstrap.users.dir";

export function newSecret(host: Host): string {
  return encodeHex(host.randomBytes(SECRET_BYTES));
}

/** Without a password, the credential gets one that is stored nowhere. */
export function newCredential(
  host: Host,
  password: Secret | string | null,
): ScramCredential {
  const mechanism = mechanismOf(MECHANISM);
  return scramCredential(
    mechanism,
    saltedPassword(
      mechanism,
      password ?? newSecret(host),
      SCRAM_ITERATIONS_MIN,
      host.randomBytes(SECRET_BYTES),
    ),
  );
}

export function encodeBootstrapUsers(
  host: Host,
  users: ReadonlyMap<string, ScramCredential>,
): Uint8Array {
  const mechanism = mechanismOf(MECHANISM);
  const scramUsers = [...users].map(([name, credential]) => ({
    name,
    mechanism,
    credential,
  }));
  return bootstrapCheckpoint({ scramUsers }, host.clock.wallMs());
}

/**
 * Call it before these users change, which may end the caller's own access. The site is the
 * folder of the command's profile or client file.
 *
 * @returns `undefined` if no site has such bootstrap users. The function only warns of a failure.
 */
export async function bootstrapUpdater(
  context: CommandContext,
  flags: ConnectionFlags,
  admin: Admin,
  users: readonly { readonly name: string }[],
): Promise<OnUserChanged | undefined> {
  const isAffected = ({ name }: { readonly name: string }): boolean =>
    Object.hasOwn(PASSWORD_FILES, name);
  if (!users.some(isAffected)) return undefined;
  const { clusterId, nodes } = await admin.describeCluster();
  const sites = [
    flags["command-config"],
    context.process.env("KQ_PROFILE_FILE"),
  ]
    .flatMap((file) =>
      file ? new SiteFolder(context, folderOf(absolute(context, file))) : []
    );
  const isInUse = await hasBootstrapUsers(
    admin,
    Math.min(...nodes.map(({ id }) => id)),
  );
  return async (user, password) => {
    const { name, credentials } = user;
    if (
      !isAffected(user) ||
      !credentials.some(({ mechanism }) => mechanism === MECHANISM)
    ) return;
    const warn = (remedy: string): void =>
      context.note(
        `warning: the nodes' ${BOOTSTRAP_CHECKPOINT} has an earlier password of ${name}, which returns if all nodes start on empty disks: ${remedy}`,
      );
    try {
      const site = sites.find((each) =>
        each.has("admin.toml") && each.has("nodes") &&
        each.settings(each.nodes()[0]).get("cluster.id") === clusterId
      );
      if (site !== undefined) {
        await replaceCredential(context, site, name, password);
      } else if (isInUse) {
        warn(
          `repeat this with the site's admin.toml, or remove ${USERS_DIRECTORY} from every server.properties`,
        );
      }
    } catch (error) {
      warn(asError(error).message);
    }
  };
}

async function hasBootstrapUsers(
  admin: Admin,
  brokerId: number,
): Promise<boolean> {
  const results = await admin.describeConfigs([{
    type: ConfigResourceType.broker,
    name: String(brokerId),
  }], { keys: [USERS_DIRECTORY] }).catch(() => []);
  return results.some(({ entries }) =>
    entries.some(({ name, value }) => name === USERS_DIRECTORY && value)
  );
}

async function replaceCredential(
  { host, note }: CommandContext,
  site: SiteFolder,
  user: string,
  password: Secret | string | null,
): Promise<void> {
  const replacement = newCredential(host, password);
  const nodes = site.nodes().filter(({ folder }) =>
    site.has(`${folder}/${BOOTSTRAP_CHECKPOINT}`)
  );
  for (const { folder } of nodes) {
    const { credentials } =
      readMetadataLog(host.disk, `${site.path}/${folder}`).image;
    const users = new Map<string, ScramCredential>(
      credentials.values().map((
        { name, mechanism: _, ...credential },
      ) => [name, credential]),
    );
    await site.write(
      `${folder}/${BOOTSTRAP_CHECKPOINT}`,
      encodeBootstrapUsers(host, users.set(user, replacement)),
      "secret",
    );
  }
  if (nodes.length === 0) return;
  note(
    `removed the old password of ${user} from ${site.path}/nodes: copy these folders to their nodes again`,
  );
}
