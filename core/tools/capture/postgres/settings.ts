// The settings of a PostgreSQL connection, from a URL, libpq's variables and its files.
// No error repeats a value that may be a password.
//
// Source: PostgreSQL's manual, "libpq": "Connection Strings", "Environment Variables",
// "The Password File" and "SSL Support".

import { decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import type { Address } from "../../../platform/host/host.ts";
import type { PostgresTransport } from "../../../platform/host/node/postgres_socket.ts";
import type { TlsClient } from "../../../platform/host/tls/tls.ts";
import type { CommandContext } from "../../cli/command.ts";
import { UsageError } from "../../cli/usage_error.ts";

export interface PostgresSettings extends Address {
  readonly user: string;
  readonly database: string;
  readonly password: string | null;
  /** The second one is tried if `pg_hba.conf` rejects the first. */
  readonly transports: readonly PostgresTransport[];
  readonly channelBinding: string;
  readonly options: string;
  readonly applicationName: string;
  readonly connectTimeoutMs: number;
}

type Context = Pick<CommandContext, "host" | "process" | "note">;

/** The supported parameters, and the variable of each. */
const VARIABLES = {
  host: "PGHOST",
  port: "PGPORT",
  dbname: "PGDATABASE",
  user: "PGUSER",
  password: "PGPASSWORD",
  passfile: "PGPASSFILE",
  sslmode: "PGSSLMODE",
  sslrootcert: "PGSSLROOTCERT",
  sslcert: "PGSSLCERT",
  sslkey: "PGSSLKEY",
  channel_binding: "PGCHANNELBINDING",
  connect_timeout: "PGCONNECT_TIMEOUT",
  options: "PGOPTIONS",
  application_name: "PGAPPNAME",
} as const;

/** To ignore one of these would connect to another server, or with less protection. */
const UNSUPPORTED_VARIABLES = [
  "PGSERVICE",
  "PGHOSTADDR",
  "PGREQUIREAUTH",
  "PGREQUIREPEER",
  "PGSSLCRL",
  "PGSSLCRLDIR",
];
const SSL_MODES = [
  "disable",
  "allow",
  "prefer",
  "require",
  "verify-ca",
  "verify-full",
];
const SOCKET_FOLDERS = ["/var/run/postgresql", "/tmp"];
const URL_PARTS =
  /^postgres(?:ql)?:\/\/(?:([^:/]*?)(?::([^/]*))?@)?(\[[^\]]*\]|[^:/?,@]*)(?::(\d*))?(?:\/([^?@]*))?(?:\?(.*))?$/;

type Parameters = Partial<Record<keyof typeof VARIABLES, string>>;

/** @throws {UsageError} If a setting is invalid or unsupported. */
export function readPostgresSettings(
  context: Context,
  url = "postgres://",
): PostgresSettings {
  const { process, host: { disk } } = context;
  const unsupported = UNSUPPORTED_VARIABLES.find((name) => process.env(name));
  if (unsupported !== undefined) {
    throw new UsageError(
      `kq does not support ${unsupported}; unset it, and name the server in the URL`,
    );
  }
  const given: Parameters = parseUrl(url);
  for (const [name, variable] of Object.entries(VARIABLES)) {
    given[name as keyof Parameters] ||= process.env(variable) || undefined;
  }
  const port = Number(given.port ?? 5432);
  if (!Number.isInteger(port) || port < 1 || port > 65_535) {
    throw new UsageError("PostgreSQL's port must be a number from 1 to 65535");
  }
  const user = given.user ?? process.env("USER") ?? process.env("USERNAME");
  if (!user) {
    throw new UsageError(
      "name the database user: postgres://USER@HOST/DATABASE",
    );
  }
  const host = given.host ??
    SOCKET_FOLDERS.find((folder) =>
      disk.stat(`${folder}/.s.PGSQL.${port}`) !== null
    ) ?? "localhost";
  const database = given.dbname ?? user;
  const entry = [
    SOCKET_FOLDERS.includes(host) ? "localhost" : host,
    `${port}`,
    database,
    user,
  ];
  return {
    host,
    port,
    user,
    database,
    password: given.password ?? passwordFromFile(context, given, entry),
    transports: transportsOf(context, given),
    channelBinding: oneOf(
      "channel_binding",
      given.channel_binding ?? "prefer",
      ["disable", "prefer", "require"],
    ),
    options: given.options ?? "",
    applicationName: given.application_name ?? "kq capture",
    connectTimeoutMs: 1000 *
      (Number(given.connect_timeout) > 0 ? Number(given.connect_timeout) : 10),
  };
}

function parseUrl(url: string): Parameters {
  const invalid = new UsageError(
    "expected a URL with one host, such as postgres://USER@HOST:5432/DATABASE; percent-encode special characters in a password",
  );
  const decode = (text = ""): string => {
    try {
      return decodeURIComponent(text);
    } catch {
      throw invalid;
    }
  };
  const parts = URL_PARTS.exec(url);
  if (parts === null) throw invalid;
  const [user, password, host, port, dbname] = parts.slice(1, 6).map((part) =>
    decode(part)
  );
  const given: Parameters = {
    user,
    password,
    host: host.replace(/^\[|\]$/g, ""),
    port,
    dbname,
  };
  for (const pair of parts[6]?.split("&").filter(Boolean) ?? []) {
    const [, name, value] = /^([a-z_]+)=(.*)$/.exec(pair) ?? [];
    if (name === undefined) throw invalid;
    if (!Object.hasOwn(VARIABLES, name)) {
      throw new UsageError(
        `the URL has the parameter ${name}, but kq supports only ${
          Object.keys(VARIABLES).join(", ")
        }`,
      );
    }
    given[name as keyof Parameters] = decode(value);
  }
  return given;
}

function oneOf(
  name: string,
  value: string,
  allowed: readonly string[],
): string {
  if (allowed.includes(value)) return value;
  throw new UsageError(`${name} must be one of ${allowed.join(", ")}`);
}

/** The path of one of libpq's files in the home folder, if it exists. */
function homeFile(
  { host, process }: Context,
  name: string,
): string | undefined {
  const home = process.env("HOME");
  return home && host.disk.stat(`${home}/${name}`) !== null
    ? `${home}/${name}`
    : undefined;
}

function transportsOf(
  context: Context,
  given: Parameters,
): PostgresTransport[] {
  const usesSystem = given.sslrootcert === "system";
  const mode = oneOf(
    "sslmode",
    given.sslmode ?? (usesSystem ? "verify-full" : "prefer"),
    usesSystem ? ["verify-full"] : SSL_MODES,
  );
  const plain = { tls: null, allowsPlain: true };
  if (mode === "disable") return [plain];
  const read = (path: string): string =>
    decodeUtf8Lossy(context.host.readFile(path));
  const root = given.sslrootcert ?? homeFile(context, ".postgresql/root.crt");
  if (root === undefined && mode.startsWith("verify")) {
    throw new UsageError(
      `sslmode=${mode} needs the CA: set sslrootcert to its file, or to system for the well-known CAs`,
    );
  }
  const certificate = given.sslcert ??
    homeFile(context, ".postgresql/postgresql.crt");
  const key = given.sslkey ?? homeFile(context, ".postgresql/postgresql.key");
  if (certificate !== undefined && key === undefined) {
    throw new UsageError(
      `the client certificate ${certificate} needs its private key: set sslkey`,
    );
  }
  const isOptional = mode === "allow" || mode === "prefer";
  const tls: TlsClient = {
    identity: certificate === undefined
      ? null
      : { chain: read(certificate), privateKey: read(key!) },
    authorities: root === undefined || usesSystem ? null : read(root),
    trustsAll: root === undefined || isOptional,
    checksHost: mode === "verify-full",
    versions: ["TLSv1.2", "TLSv1.3"],
  };
  const encrypted = { tls, allowsPlain: isOptional };
  return mode === "allow"
    ? [plain, encrypted]
    : isOptional
    ? [encrypted, plain]
    : [encrypted];
}

/** @param entry The host, port, database and user. */
function passwordFromFile(
  context: Context,
  given: Parameters,
  entry: readonly string[],
): string | null {
  const path = given.passfile ?? homeFile(context, ".pgpass");
  const info = path === undefined ? null : context.host.disk.stat(path);
  if (path === undefined || info === null) return null;
  if (info.isReadByAll) {
    context.note(
      `warning: ${path} is ignored, because every user can read it; run chmod 600 ${path}`,
    );
    return null;
  }
  const unescaped = (field: string): string => field.replace(/\\(.)/g, "$1");
  for (
    const line of decodeUtf8Lossy(context.host.readFile(path)).split(/\r?\n/)
  ) {
    const fields = Array.from(
      `${line}:`.matchAll(/((?:\\.|[^:\\])*):/gy),
      (match) => match[1],
    );
    if (line.startsWith("#") || fields.length < 5) continue;
    if (
      entry.every((value, index) =>
        fields[index] === "*" || unescaped(fields[index]) === value
      )
    ) {
      return unescaped(fields[4]);
    }
  }
  return null;
}
