// kq certs create: creates certificates for a test or a small site, and prints the
// settings that use them.

import { encodeHex, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printDocument } from "../../core/tools/cli/formats/rows.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { type Disk, HostError } from "../../core/platform/host/host.ts";
import { makeAuthority } from "../../core/platform/security/tls/issue.ts";
import {
  clientFiles,
  clusterFiles,
  FIRST_USERS,
  serverLines,
} from "./_tls_lines.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import {
  absolute,
  AUTHORITY_DAYS,
  readAuthority,
  validity,
  validityFlags,
} from "../../core/tools/site/certificate_authority.ts";
import { replaceFileUnsynced } from "../../core/platform/host/replace_file.ts";

const PASSWORD_BYTES = 24;

export default command({
  details: `
    Creates DIR with a CA (ca.crt, and the signing key ca.key), the brokers' private key and
    certificate (server.pem), the clients' (NAME.pem), and matching settings: server.properties for
    brokers, NAME.properties for Java and kq, NAME.conf for kcat and other librdkafka clients. If
    DIR already has a CA, issues certificates for --host and --client and replaces the old ones; a
    running broker loads a new server.pem within a minute.`,
  args: [{ name: "DIR", doc: "Output directory" }],
  flags: {
    host: {
      kind: "text",
      many: true,
      value: "NAME",
      doc: "A broker host name or address (default: this machine's, and " +
        "localhost)",
    },
    client: {
      kind: "text",
      many: true,
      value: "NAME",
      doc: "User name for a client certificate (default: client)",
    },
    cluster: {
      kind: "switch",
      doc: "Also create DIR/cluster: files and passwords for TLS and SCRAM " +
        "with a coordinator ensemble (for combined nodes, use kq cluster init)",
    },
    ...validityFlags,
    ...dryRunFlags,
    ...outputFlags,
  },
  permissions: null,
  noUndo: "it writes local files, so keep a copy of the folder",
  examples: [
    "kq certs create certs",
    "kq certs create certs --host kafka1.example.com --host 10.0.0.7 --client alice",
  ],
  run: async (context, { flags, args: [path] }) => {
    const { host, note, out } = context;
    const directory = absolute(context, path);
    const known = readAuthority(context, directory);
    if (known !== null && flags.host.length + flags.client.length === 0) {
      throw new ExitError(
        ExitCode.REFUSED,
        `${path} already has a CA: specify the certificates to issue with ` +
          "--host or --client",
      );
    }
    const isNew = known === null;
    const hosts = flags.host.length > 0
      ? flags.host
      : isNew
      ? await ownNames(context)
      : [];
    const clients = flags.client.length > 0
      ? flags.client
      : isNew && !flags.cluster
      ? ["client"]
      : [];
    for (const each of hosts) checkHost(each);
    for (const each of clients) checkClient(each);
    if (flags["dry-run"]) {
      return noteDryRun(
        context,
        `write ${isNew ? "a CA, and " : ""}certificates for ${
          [...hosts, ...clients].join(", ")
        } to ${directory}`,
      );
    }
    const files: string[] = [];
    host.disk.makeDirectory(directory, "public");
    const write = (name: string, text: string, isSecret = false) => {
      replaceFileUnsynced(
        host.disk,
        `${directory}/${name}`,
        encodeUtf8(text),
        isSecret ? "secret" : "create",
      );
      files.push(name);
    };
    const authority = known ?? makeAuthority(host, {
      name: "kq authority",
      ...validity(host.clock, AUTHORITY_DAYS),
    });
    if (isNew) {
      write("ca.key", authority.privateKey, true);
      write("ca.crt", authority.certificate);
    }
    const { validFromMs, validToMs } = validity(host.clock, flags.days);
    const sign = (name: string, wish: { name: string; hosts?: string[] }) => {
      const issued = authority.issue({ ...wish, validFromMs, validToMs });
      write(name, issued.privateKey + issued.certificate, true);
    };
    if (hosts.length > 0) {
      sign("server.pem", { name: hosts[0], hosts: [...hosts] });
      write("server.properties", serverLines(directory, hosts[0]));
    }
    for (const name of clients) {
      rejectNamesake(host.disk, directory, `${name}.pem`);
      sign(`${name}.pem`, { name });
      for (const file of clientFiles(directory, name)) {
        write(file.name, file.text);
      }
    }
    if (flags.cluster) writeCluster(host, directory, write);
    await printDocument(out, flags.output, {
      directory,
      files,
      hosts: [...hosts],
      clients: [...clients],
      validUntil: new Date(validToMs).toISOString(),
    });
    note(
      flags.cluster
        ? `start coordinators with ${directory}/cluster/zoo.cfg, and brokers ` +
          "with server.properties in the same directory"
        : hosts.length > 0
        ? `add the settings in ${directory}/server.properties to the ` +
          "brokers' configuration"
        : `clients use the settings in ${directory}/${clients[0]}.properties`,
    );
  },
});

/** Existing files are kept: passwords are in use, and lines may have been added. */
function writeCluster(
  host: CommandContext["host"],
  directory: string,
  write: (name: string, text: string, isSecret: boolean) => void,
): void {
  host.disk.makeDirectory(`${directory}/cluster`, "public");
  const passwords = FIRST_USERS.map((
    user,
  ) => [`${user}.password`, encodeHex(host.randomBytes(PASSWORD_BYTES))]);
  for (
    const [name, text] of [
      ...Object.entries(clusterFiles(directory)),
      ...passwords,
    ]
  ) {
    if (host.disk.stat(`${directory}/cluster/${name}`) !== null) continue;
    write(`cluster/${name}`, text, name.endsWith(".password"));
  }
}

/** The names by which brokers on this machine are reached. */
async function ownNames({ host }: CommandContext): Promise<string[]> {
  const own = await host.net.ownName().catch((error) => {
    if (error instanceof HostError) return "localhost";
    throw error;
  });
  return [...new Set([own, "localhost", "127.0.0.1", "::1"])];
}

function checkHost(host: string): void {
  const isName = /^(\*\.)?[a-z0-9_]([a-z0-9_.-]*[a-z0-9_])?$/i.test(host);
  if (isName || (host.includes(":") && URL.canParse(`http://[${host}]`))) {
    return;
  }
  throw new UsageError(
    `--host: expected a name or an address without a port, got ${
      JSON.stringify(host)
    }`,
  );
}

/** The name becomes a file name, and must not collide with the other files. */
function checkClient(name: string): void {
  if (/^[\w@-][\w.@-]{0,62}$/.test(name) && !["ca", "server"].includes(name)) {
    return;
  }
  throw new UsageError(
    "--client: expected a name of letters, digits and .@_-, other than ca and " +
      `server, got ${JSON.stringify(name)}`,
  );
}

/** On a file system that ignores case, `Alice.pem` would replace the private key in `alice.pem`. */
function rejectNamesake(disk: Disk, directory: string, name: string): void {
  const path = `${directory}/${name}`;
  if (disk.stat(path) === null || disk.list(directory).includes(name)) return;
  throw new ExitError(
    ExitCode.REFUSED,
    `${path} would replace another certificate, because this file system ` +
      "ignores case: use another --client name",
  );
}
