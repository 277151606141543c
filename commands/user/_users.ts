// Where SASL users are stored, for the commands that change them: in a running cluster
// or, before its first broker starts, on its coordinator or in its files. This lets a
// cluster require authentication from the start.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { ConnectionFlags } from "../../core/tools/cli/connection.ts";
import {
  connectionFlags,
  type FlagRows,
  type OutputFormat,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { readText, sourceName } from "../../core/tools/cli/read_text.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { encodeBase64Url } from "../../core/platform/base/bytes.ts";
import type {
  ItemResult,
  ScramCredentialInfo,
  ScramUser,
  UserPassword,
} from "../../core/client/admin/types.ts";
import { Secret } from "../../core/platform/config/secret.ts";
import type { ZnodeClient } from "../../core/platform/coordination/znode_client.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { nodeUserError } from "../../core/tools/access/node_user.ts";
import { nodeUserOf } from "../../core/tools/health/voters.ts";
import { bootstrapUpdater } from "../../core/tools/site/bootstrap_users.ts";
import { withZnodes } from "../../core/tools/zookeeper/with_znodes.ts";
import {
  type ZkTlsFlags,
  zkTlsFlags,
} from "../../core/tools/zookeeper/zk_tls.ts";
import { requireAlterCluster } from "../../core/tools/access/permissions.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

/** Selects the cluster whose users are accessed. */
export const userFlags = {
  zookeeper: {
    kind: "text",
    short: "z",
    value: "HOST:PORT,…[/PATH]",
    doc: "Write to this coordinator ensemble, if no broker is running yet",
  },
  ...zkTlsFlags,
  data: {
    kind: "text",
    value: "DIR",
    doc: "Write to the data directory of a stopped standalone broker",
  },
  ...connectionFlags,
} as const satisfies FlagRows;

/** The source of a new password. */
export const passwordFlags = {
  "password-file": {
    kind: "text",
    value: "FILE",
    doc: "Read the password from a file or standard input (-); otherwise one " +
      "is generated",
  },
  mechanism: {
    kind: "choice",
    many: true,
    of: ["SCRAM-SHA-512", "SCRAM-SHA-256"],
    value: "NAME",
    doc: "SCRAM mechanism (default: both)",
  },
  iterations: {
    kind: "whole",
    min: 4096,
    max: 16_384,
    value: "N",
    doc: "SCRAM iteration count (default 4096)",
  },
} as const satisfies FlagRows;

interface UserFlags extends ConnectionFlags, ZkTlsFlags {
  readonly zookeeper: string | undefined;
  readonly data: string | undefined;
}

/** Operations on users, wherever they are stored. */
interface Users {
  list(): Promise<ScramUser[]>;
  setPasswords(passwords: readonly UserPassword[]): Promise<ItemResult[]>;
  delete(users: readonly ScramUser[]): Promise<ItemResult[]>;
  /** The user with which the nodes of a running KRaft-style cluster authenticate to each other. */
  nodeUser?(): Promise<string | null>;
  /** For a dry run on a running cluster. @throws {KafkaError} If the caller may not change users. */
  requirePermission?(): Promise<void>;
}

/** For the commands that can lock the nodes out. */
export const forceFlag = {
  force: {
    kind: "switch",
    doc: "Also if the nodes authenticate to each other as this user",
  },
} as const satisfies FlagRows;

/** @throws {ExitError} If the nodes need one of these users as it is. */
export async function protectNodeUser(
  users: Users,
  names: readonly string[],
): Promise<void> {
  const name = await users.nodeUser?.();
  if (name && names.includes(name)) throw nodeUserError(name);
}

/**
 * Runs `use` with the users that the flags select.
 *
 * @param options.mayCreate Whether `--data` may name a new directory.
 */
export async function withUsers<T>(
  context: CommandContext,
  flags: UserFlags,
  use: (users: Users) => Promise<T>,
  { mayCreate = false }: { readonly mayCreate?: boolean } = {},
): Promise<T> {
  if (flags.zookeeper !== undefined && flags.data !== undefined) {
    throw new UsageError("--zookeeper and --data are mutually exclusive");
  }
  if (flags.zookeeper === undefined) {
    warnIgnored(context, flags, ["zk-tls-config-file"], "without --zookeeper");
  }
  if ((flags.zookeeper ?? flags.data) !== undefined) {
    warnIgnored(context, flags, [
      "bootstrap-server",
      "command-config",
      "profile",
      "X",
      "connect-to",
      "proxy",
    ], "with --zookeeper or --data");
  }
  if (flags.data !== undefined) {
    return await withFiles(context, flags.data, mayCreate, use);
  }
  if (flags.zookeeper !== undefined) {
    return await withZnodes(
      context,
      flags.zookeeper,
      flags,
      async (znodes, host) => use(await usersIn(host, znodes)),
    );
  }
  return await withAdmin(context, flags, (admin) =>
    use({
      list: () => admin.listUsers(),
      setPasswords: (passwords) =>
        changeUsers(context, flags, admin, passwords, () =>
          admin.setPasswords(passwords)),
      delete: (users) =>
        changeUsers(context, flags, admin, users, () =>
          admin.deleteUsers(users)),
      nodeUser: () =>
        nodeUserOf(admin),
      requirePermission: () =>
        requireAlterCluster(admin),
    }));
}

/** Sends a change of passwords or a deletion, and repeats it in the site's bootstrap users. */
async function changeUsers(
  context: CommandContext,
  flags: ConnectionFlags,
  admin: Admin,
  users: readonly (ScramUser & { readonly password?: Secret | string })[],
  send: () => Promise<ItemResult[]>,
): Promise<ItemResult[]> {
  const update = await bootstrapUpdater(context, flags, admin, users);
  const results = await send();
  for (const user of users) {
    if (results.find(({ name }) => name === user.name)?.error !== null) {
      continue;
    }
    await update?.(user, user.password ?? null);
  }
  return results;
}

async function withFiles<T>(
  { host }: CommandContext,
  directory: string,
  mayCreate: boolean,
  use: (users: Users) => Promise<T>,
): Promise<T> {
  const { openEmbeddedCoordinator } = await import(
    "../../core/ensemble/embedded.ts"
  );
  const { standaloneMetadataDirectory } = await import("./_data_directory.ts");
  const { startError } = await import(
    "../../core/tools/servers/start_error.ts"
  );
  try {
    const coordinator = await openEmbeddedCoordinator(
      host,
      standaloneMetadataDirectory(host.disk, directory, mayCreate),
    );
    try {
      const znodes = await coordinator.connect();
      return await use(await usersIn(host, znodes));
    } finally {
      await coordinator.close();
    }
  } catch (error) {
    throw startError(error);
  }
}

async function usersIn(
  host: CommandContext["host"],
  znodes: ZnodeClient,
): Promise<Users> {
  const { UserZnodes } = await import("../../core/broker/auth/user_znodes.ts");
  return await UserZnodes.open(host, znodes);
}

/** The mechanisms that the flags name, or those that a user had. */
export function credentialsOf(
  flags: {
    readonly mechanism: readonly ScramCredentialInfo["mechanism"][];
    readonly iterations: number | undefined;
  },
  former: readonly ScramCredentialInfo[] = [],
): ScramCredentialInfo[] {
  const { iterations } = flags;
  const named = [...new Set(flags.mechanism)];
  const names = named.length > 0
    ? named
    : former.length > 0
    ? former.map(({ mechanism }) => mechanism)
    : passwordFlags.mechanism.of;
  return names.map((mechanism) => ({
    mechanism,
    iterations: iterations ??
      former.find((each) => each.mechanism === mechanism)?.iterations ?? 4096,
  }));
}

const MADE_BYTES = 24;

interface NewPassword {
  readonly password: Secret;
  /** The fields to print: a password that the user supplied is omitted. */
  readonly shown: { readonly password?: string };
}

/** Prints how a user authenticates from now on. */
export async function printLogin(
  { out }: CommandContext,
  output: OutputFormat,
  { user, shown, credentials }: {
    readonly user: string;
    readonly shown: NewPassword["shown"];
    readonly credentials: readonly ScramCredentialInfo[];
  },
): Promise<void> {
  await printRows(out, output, {
    columns: [{ field: "user" }, { field: "password" }, {
      field: "mechanisms",
    }],
    nameField: "user",
    rows: [{
      user,
      ...shown,
      mechanisms: credentials.map(({ mechanism }) => mechanism),
    }],
  });
  await out.flush();
  if (shown.password === undefined || !out.isClosed) return;
  throw new ExitError(
    ExitCode.FAILED,
    `the password of ${user} was set, but standard output is closed: run kq user rotate`,
  );
}

/** @throws {ExitError} If a generated password could not be printed. */
export function requirePasswordReader(
  context: CommandContext,
  shown: NewPassword["shown"],
): void {
  if (shown.password === undefined || context.process.stdoutHasReader()) return;
  throw new ExitError(
    ExitCode.FAILED,
    "standard output is closed, so the new password would be lost",
  );
}

/** The password from a file, or a new random one. */
export async function newPassword(
  context: CommandContext,
  path: string | undefined,
): Promise<NewPassword> {
  if (path === undefined) {
    // Letters that need no quotes anywhere.
    const made = encodeBase64Url(context.host.randomBytes(MADE_BYTES));
    return { password: new Secret(made), shown: { password: made } };
  }
  const text = (await readText(context, path)).replace(/\r?\n$/, "");
  if (text === "" || /[\r\n\0]/.test(text)) {
    throw new UsageError(
      `${sourceName(path)}: expected a password on one line, got ${
        text === "" ? "nothing" : "several"
      }`,
    );
  }
  return { password: new Secret(text), shown: {} };
}

/** The user name in a pasted text: without spaces around it and without `User:`, unless a user has exactly this name. */
export function userNameIn(users: readonly ScramUser[], text: string): string {
  if (users.some(({ name }) => name === text)) return text;
  const name = text.trim().replace(/^User:\s*/, "");
  if (name === "") throw new UsageError("the user name is empty");
  return name;
}

/** @throws {ExitError} If there is no such user. */
export function requireUser(users: readonly ScramUser[], name: string) {
  const found = users.find((user) => user.name === name);
  if (found !== undefined) return found;
  throw new ExitError(
    ExitCode.NOT_FOUND,
    `user ${JSON.stringify(name)} does not exist: create it with kq user ` +
      "create",
  );
}

/** @throws {KafkaError} If it was rejected. */
export function requireDone([result]: readonly ItemResult[]): void {
  if (result.error instanceof KafkaError) throw result.error;
}
