// Starts PostgreSQL on loopback, with the superuser `shop`, who needs no password.

import { dirname } from "node:path/posix";
import {
  testAuthority,
  tlsServer,
} from "../../core/testing/fixtures/certificates.ts";
import { condaTool, debianTool } from "./install/install.ts";
import { timed } from "./probe.ts";
import { ManagedProcess } from "./process.ts";

/** Debian's release, conda-forge's latest, and the oldest that `kq capture` supports. */
export const POSTGRES_BUILDS = ["debian", "latest", "oldest"] as const;
export type PostgresBuild = typeof POSTGRES_BUILDS[number];

export interface Postgres {
  process: ManagedProcess;
  /** The folder of `psql`. */
  readonly bin: string;
  readonly data: string;
  /** Connects as `shop`. */
  readonly url: string;
  /** Runs statements, and returns their rows. */
  sql(text: string): Promise<string>;
  /** Sends SIGKILL to the server and to all its processes. */
  kill(): Promise<void>;
  /** Starts it again after it has ended. */
  start(): Promise<void>;
}

async function binOf(build: PostgresBuild): Promise<string> {
  if (build !== "debian") {
    return dirname(
      await condaTool(
        "postgres",
        build === "latest" ? "postgresql=18.6" : "postgresql=14",
      ),
    );
  }
  return dirname(
    (await debianTool("/usr/lib/postgresql/*/bin/postgres", "postgresql"))
      .split("\n").at(-1)!,
  );
}

/**
 * With `isSecure`, other users need TLS and SCRAM, and the CA is in the file `ca.pem` of `work`.
 *
 * @throws {UnavailableError} If it cannot be installed.
 */
export async function startPostgres(
  work: string,
  port: number,
  { build = "latest", isSecure = false, settings = [] }: {
    readonly build?: PostgresBuild;
    readonly isSecure?: boolean;
    readonly settings?: readonly string[];
  } = {},
): Promise<Postgres> {
  const bin = await binOf(build);
  const data = `${work}/postgres`, log = `${data}.log`;
  await Deno.mkdir(data);
  // PostgreSQL does not run as root, and a real other user cannot read root's cache.
  const asUser = Deno.uid() === 0 ? ["unshare", "--map-user=65534"] : [];
  await timed("env", [
    ...asUser,
    `${bin}/initdb`,
    ...[
      "-D",
      data,
      "-U",
      "shop",
      "-A",
      "trust",
      "-E",
      "UTF8",
      "--locale=C",
      "--no-sync",
    ],
  ]);
  if (isSecure) {
    const { identity, authorities } = tlsServer(testAuthority());
    await Deno.writeTextFile(`${work}/ca.pem`, authorities!);
    await Deno.writeTextFile(`${data}/server.crt`, identity.chain);
    await Deno.writeTextFile(`${data}/server.key`, identity.privateKey, {
      mode: 0o600,
    });
    await Deno.writeTextFile(
      `${data}/pg_hba.conf`,
      "host all shop 127.0.0.1/32 trust\nhostssl all all 127.0.0.1/32 scram-sha-256\n",
    );
  }
  const flags = [
    "listen_addresses=127.0.0.1",
    `port=${port}`,
    "unix_socket_directories=",
    "wal_level=logical",
    `ssl=${isSecure}`,
    ...settings,
  ].flatMap((each) => ["-c", each]);
  const spawn = (): ManagedProcess =>
    new ManagedProcess([...asUser, `${bin}/postgres`, "-D", data, ...flags], {
      out: log,
      err: log,
    });
  const url = `postgresql://shop@127.0.0.1:${port}/postgres`;
  const sql = async (text: string): Promise<string> =>
    (await timed(`${bin}/psql`, [`${url}?sslmode=disable`, "-Atq", "-c", text]))
      .stdout.trim();
  const untilReady = (): Promise<void> =>
    postgres.process.waitUntilReady(
      "PostgreSQL",
      () => sql("SELECT 1").then(() => true, () => false),
      { timeoutMs: 300_000, intervalMs: 200 },
    );
  const postgres: Postgres = {
    process: spawn(),
    bin,
    data,
    url,
    sql,
    kill: async () => {
      const { pid } = postgres.process;
      postgres.process.signal("SIGSTOP");
      const children = (await timed("pgrep", ["-P", `${pid}`])).stdout.trim()
        .split("\n");
      await timed("kill", ["-KILL", ...children]);
      await postgres.process.end("SIGKILL");
    },
    start: () => {
      postgres.process = spawn();
      return untilReady();
    },
  };
  await untilReady();
  return postgres;
}
