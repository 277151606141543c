// Shared code of the commands that access ZooKeeper: opens a session and prints znodes.

import { encodeBase64 } from "../../platform/base/bytes.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import type { FlagRows } from "../cli/args/flags.ts";
import type { Cell } from "../cli/formats/rows.ts";
import { serversOfEnvironment } from "../cli/environment.ts";
import { coordinatorLogin, javaLogins } from "../cli/jaas_file.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import {
  connectZooKeeper,
  type ZooKeeperClient,
} from "../../client/zookeeper/zookeeper_client.ts";
import type { ZnodeStat } from "../../platform/coordination/znode_client.ts";
import { wayToCoordinator, type ZkTlsFlags, zkTlsFlags } from "./zk_tls.ts";
import { readStandardInput } from "../cli/read_text.ts";

/** Where ZooKeeper's own client looks for Java's options. */
export const CLIENT_VARIABLES = ["KAFKA_OPTS", "JVMFLAGS", "CLIENT_JVMFLAGS"];
const DEFAULT_SERVER = "127.0.0.1:2181";
const DEFAULT_TIMEOUT_MS = 10_000;
const SESSION_TIMEOUT_MS = 10_000;
/** The maximum number of requests in flight, for commands that access many znodes. */
export const IN_FLIGHT_MAX = 200;

/** How to reach an ensemble: the flags of every command on znodes. */
export const zkFlags = {
  zookeeper: {
    kind: "text",
    short: "z",
    value: "HOST:PORT,…[/PATH]",
    doc: "Servers and optional chroot (KQ_ZOOKEEPER; default 127.0.0.1:2181)",
  },
  auth: {
    kind: "text",
    value: "USER:PASSWORD",
    doc: "Digest credentials, for znodes with ACLs",
  },
  timeout: {
    kind: "duration",
    value: "TIME",
    doc: "Timeout for a server, such as 500ms, 10s or 2m (default 10s)",
  },
  ...zkTlsFlags,
} as const satisfies FlagRows;

export interface ZkFlags extends ZkTlsFlags {
  readonly zookeeper: string | undefined;
  readonly auth: string | undefined;
  readonly timeout: number | undefined;
}

/** Runs `use` with a session, and then closes it. */
export async function withZooKeeper<T>(
  context: CommandContext,
  flags: ZkFlags,
  use: (client: ZooKeeperClient) => Promise<T>,
): Promise<T> {
  const client = await connectZooKeeper({
    host: (await wayToCoordinator(context, flags)).host,
    connect: flags.zookeeper ??
      serversOfEnvironment(context.process, "KQ_ZOOKEEPER") ?? DEFAULT_SERVER,
    timeoutMs: SESSION_TIMEOUT_MS,
    connectTimeoutMs: flags.timeout ?? DEFAULT_TIMEOUT_MS,
    logger: context.note,
    inFlightMax: IN_FLIGHT_MAX,
    login: clientLogin(context),
    credentials: flags.auth === undefined ? [] : [{
      scheme: "digest",
      auth: new TextEncoder().encode(credentials(flags.auth)),
    }],
  });
  try {
    return await use(client);
  } catch (error) {
    if (isZkError(error, "CONNECTION_LOSS", "SESSION_EXPIRED")) {
      throw new ExitError(ExitCode.UNREACHABLE, error.message);
    }
    throw error;
  } finally {
    await client.close();
  }
}

/** The SASL credentials in the JAAS file that the environment names. */
export function clientLogin(
  context: CommandContext,
): ReturnType<typeof coordinatorLogin> {
  return coordinatorLogin(javaLogins(context, CLIENT_VARIABLES));
}

function credentials(text: string): string {
  if (text.indexOf(":") < 1) {
    throw new UsageError("--auth: expected USER:PASSWORD");
  }
  return text;
}

/** @throws {UsageError} If an argument is not a valid znode path. */
export function checkPath(path: string): string {
  const isPath = path === "/" ||
    (path.startsWith("/") && !/\/$|\/\/|\/\.\.?(\/|$)|\0/.test(path));
  if (isPath) return path;
  throw new UsageError(
    `${JSON.stringify(path)} is not a valid znode path: it must start with / ` +
      "and have no empty segment",
  );
}

/** The path of a child. */
export function childOf(path: string, name: string): string {
  return path === "/" ? `/${name}` : `${path}/${name}`;
}

/** The last segment of a path; for the root, the root itself. */
export function nameOf(path: string): string {
  return path === "/" ? path : path.slice(path.lastIndexOf("/") + 1);
}

/** A znode's stat with kq's field names: zxids in hex, times in ISO 8601. */
export function statFields(stat: ZnodeStat) {
  return {
    version: stat.version,
    childVersion: stat.cversion,
    aclVersion: stat.aversion,
    dataBytes: stat.dataLength,
    childCount: stat.numChildren,
    ephemeralOwner: stat.ephemeralOwner === 0n
      ? null
      : hex(stat.ephemeralOwner),
    createdZxid: hex(stat.czxid),
    modifiedZxid: hex(stat.mzxid),
    childrenZxid: hex(stat.pzxid),
    created: timeText(stat.ctimeMs),
    modified: timeText(stat.mtimeMs),
  };
}

/** A zxid or session id. */
export function hex(number: bigint): string {
  return `0x${BigInt.asUintN(64, number).toString(16)}`;
}

function timeText(ms: number): string {
  const time = new Date(ms);
  return Number.isNaN(time.getTime()) ? String(ms) : time.toISOString();
}

/** Data as a JSON field: text if it is UTF-8, else Base64. */
export function dataFields(
  data: Uint8Array,
): { readonly [name: string]: Cell } {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true })
      .decode(data);
    return { data: text };
  } catch {
    return { dataBase64: encodeBase64(data) };
  }
}

const PERMISSIONS = [["c", 4], ["d", 8], ["r", 1], ["w", 2], [
  "a",
  16,
]] as const;

/** An entry of an access control list as `scheme:id:cdrwa`. */
export function aclText(
  { perms, id }: {
    readonly perms: number;
    readonly id: { readonly scheme: string; readonly id: string };
  },
): string {
  const letters = PERMISSIONS.filter(([, bit]) => (perms & bit) !== 0)
    .map(([letter]) => letter).join("");
  return `${id.scheme}:${id.id}:${letters}`;
}

/** @throws {UsageError} If a text is not of the form `scheme:id:cdrwa`. */
export function parseAcl(flag: string, texts: readonly string[]) {
  return texts.map((text) => {
    const match = /^([a-z0-9]+):(.*):([cdrwa]+)$/.exec(text);
    if (match === null) {
      throw new UsageError(
        `${flag}: expected SCHEME:ID:PERMISSIONS such as world:anyone:r, got ${
          JSON.stringify(text)
        }`,
      );
    }
    const [, scheme, id, letters] = match;
    const perms = PERMISSIONS.filter(([letter]) => letters.includes(letter))
      .reduce((sum, [, bit]) => sum + bit, 0);
    return { perms, id: { scheme, id } };
  });
}

/** The data for a znode: an argument, or all of standard input. */
export async function dataOf(
  context: CommandContext,
  text: string | undefined,
): Promise<Uint8Array> {
  if (text !== undefined) return new TextEncoder().encode(text);
  return await readStandardInput(context);
}
