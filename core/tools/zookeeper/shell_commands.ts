// The commands of ZooKeeper's command line client, as calls of kq's client.
//
// Source: ZooKeeper documentation, "ZooKeeper CLI"; observed on ZooKeeper 3.8.4.

import {
  type ClientCreateMode,
  NULL_DATA,
} from "../../client/zookeeper/operations.ts";
import { versionLine } from "../../ensemble/server/server_view.ts";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { VERSION } from "../../platform/base/version.ts";
import type { ZnodeStat } from "../../platform/coordination/znode_client.ts";
import { ZkError } from "../../platform/wire/zookeeper/errors.ts";
import { UsageError } from "../cli/usage_error.ts";
import {
  ignoreMissing,
  integer,
  type ShellCall,
  subtree,
  validPath,
} from "./shell_call.ts";
import { aclEntryText, listText, statText } from "./shell_output.ts";
import { deleteQuota, listQuota, setQuota } from "./shell_quotas.ts";
import { IN_FLIGHT_MAX, parseAcl } from "./zk.ts";

interface ShellCommand {
  /** Also defines the syntax: `[-s]` is a switch, `[-v version]` an option, and a bare word is required. */
  readonly usage: string;
  /** @returns The stat that `-s` prints. */
  run(call: ShellCall): Promise<ZnodeStat | void>;
}

const ANY_VERSION = "-1";

export const SHELL_COMMANDS: Readonly<Record<string, ShellCommand>> = {
  addauth: {
    usage: "scheme auth",
    run: ({ client, args: [scheme, auth] }) =>
      client.authenticate({ scheme, auth: encodeUtf8(auth) }),
  },
  close: { usage: "", run: ({ client }) => client.close() },
  config: {
    usage: "[-w] [-s]",
    run: (call) =>
      get({
        ...call,
        client: call.client.withoutChroot(),
        args: ["/zookeeper/config"],
      }),
  },
  create: { usage: "[-s] [-e] [-c] [-t ttl] path [data] [acl]", run: create },
  delete: {
    usage: "[-v version] path",
    // ZooKeeper 3.4 took the version after the path.
    run: ({ client, args: [path, version], options }) =>
      client.delete(
        validPath(path),
        integer(options.v ?? version ?? ANY_VERSION),
      ),
  },
  deleteall: { usage: "path [-b batch size]", run: deleteAll },
  delquota: { usage: "[-n] [-b] [-N] [-B] path", run: deleteQuota },
  get: { usage: "[-s] [-w] path", run: get },
  getAcl: {
    usage: "[-s] path",
    async run({ client, out, args: [path] }) {
      const { acl, stat } = await client.getAcl(validPath(path));
      for (const entry of acl) await out.line(aclEntryText(entry));
      return stat;
    },
  },
  getAllChildrenNumber: {
    usage: "path",
    run: async ({ client, out, args: [path] }) =>
      out.line(`${await client.countDescendants(validPath(path))}`),
  },
  getEphemerals: {
    usage: "[path]",
    run: async ({ client, out, args: [prefix] }) =>
      out.line(listText(await client.ephemerals(prefix))),
  },
  listquota: { usage: "path", run: listQuota },
  ls: { usage: "[-s] [-w] [-R] path", run: list },
  reconfig: {
    usage: "[-s] [-v version] [-members servers] [-add servers] [-remove ids]",
    run: reconfig,
  },
  // The name of deleteall before ZooKeeper 3.6.
  rmr: { usage: "path", run: deleteAll },
  set: {
    usage: "[-s] [-v version] path data",
    run: ({ client, args: [path, data], options }) =>
      client.set(
        validPath(path),
        encodeUtf8(data),
        integer(options.v ?? ANY_VERSION),
      ),
  },
  setAcl: { usage: "[-s] [-v version] [-R] path acl", run: setAcl },
  setquota: {
    usage: "[-n count] [-b bytes] [-N count] [-B bytes] path",
    run: setQuota,
  },
  stat: {
    usage: "[-w] path",
    async run({ client, out, args: [path], watch }) {
      const stat = await client.exists(validPath(path), watch);
      if (stat === null) throw new ZkError("NO_NODE", path);
      await out.line(statText(stat));
    },
  },
  sync: {
    usage: "path",
    async run({ client, out, args: [path] }) {
      await client.sync(validPath(path));
      await out.line("Sync is OK");
    },
  },
  version: {
    usage: "",
    run: ({ out }) =>
      out.line(`ZooKeeper CLI version: ${versionLine({ release: VERSION })}`),
  },
  whoami: {
    usage: "",
    async run({ client, out }) {
      const identities = await client.whoAmI();
      await out.line("Auth scheme: User");
      for (const { authScheme, user } of identities) {
        await out.line(`${authScheme}: ${user}`);
      }
    },
  },
};

async function get(
  { client, out, args: [path], watch }: ShellCall,
): Promise<ZnodeStat> {
  const { data, stat } = await client.get(validPath(path), watch);
  await out.bytes(data);
  await out.line(data === NULL_DATA ? "null" : "");
  return stat;
}

async function list(call: ShellCall): Promise<ZnodeStat | void> {
  const { client, out, args: [path], options, watch } = call;
  if ("R" in options) {
    for await (const each of subtree(call)) await out.line(each);
    return;
  }
  const { names, stat } = await client.children(validPath(path), watch);
  await out.line(listText(names));
  return stat;
}

/** By the letters of the options, sorted. */
const CREATE_MODES: Readonly<Partial<Record<string, ClientCreateMode>>> = {
  "": "persistent",
  c: "container",
  e: "ephemeral",
  es: "ephemeralSequential",
  s: "persistentSequential",
  st: "ttlSequential",
  t: "ttl",
};

async function create(
  { client, note, args: [path, data, acl], options }: ShellCall,
): Promise<void> {
  const letters = Object.keys(options).sort();
  const mode = CREATE_MODES[letters.join("")];
  if (mode === undefined) {
    throw new UsageError(`-${letters.join(" and -")} cannot be combined`);
  }
  validPath("s" in options ? `${path}0` : path);
  const created = await client.create({
    path,
    mode,
    data: data === undefined ? null : encodeUtf8(data),
    acl: acl === undefined ? undefined : parseAcl("acl", acl.split(",")),
    ttlMs: options.t === undefined ? undefined : integer(options.t),
  });
  note(`Created ${created.path}`);
}

async function deleteAll(call: ShellCall): Promise<void> {
  if (call.args[0] === "/") throw new UsageError("the root cannot be deleted");
  const paths = await Array.fromAsync(subtree(call));
  // The requests of a session are executed in order.
  await mapConcurrently(
    paths.reverse(),
    IN_FLIGHT_MAX,
    (path) => call.client.delete(path, -1).catch(ignoreMissing),
  );
}

async function setAcl(call: ShellCall): Promise<ZnodeStat | void> {
  const { client, args: [path, entries], options } = call;
  const acl = parseAcl("acl", entries.split(","));
  const version = integer(options.v ?? ANY_VERSION);
  if (!("R" in options)) {
    return await client.setAcl(validPath(path), acl, version);
  }
  // All paths first, because the new ACL may deny listing them.
  for (const each of await Array.fromAsync(subtree(call))) {
    await client.setAcl(each, acl, version).catch(ignoreMissing);
  }
}

async function reconfig(
  { client, out, options }: ShellCall,
): Promise<ZnodeStat> {
  const { add = null, remove = null, members = null, v: version } = options;
  if ((members === null) === ((add ?? remove) === null)) {
    throw new UsageError("specify either -members, or -add and -remove");
  }
  if (version !== undefined && !/^[\da-f]{1,15}$/i.test(version)) {
    throw new UsageError(
      `-v: expected a hexadecimal version, got ${JSON.stringify(version)}`,
    );
  }
  const { data, stat } = await client.reconfig({
    joining: add,
    leaving: remove,
    members,
    configVersion: version === undefined ? -1n : BigInt(`0x${version}`),
  });
  await out.line("Committed new configuration:");
  await out.bytes(data);
  await out.line("");
  return stat;
}
