// kq cluster init: writes the files of a secured cluster. It connects to no machine.

import {
  addressBits,
  isLoopback,
} from "../../core/platform/base/ip_network.ts";
import { formatAddress } from "../../core/platform/config/broker/kraft_settings.ts";
import {
  BROKER_ID_STEP,
  PORT_STEP,
} from "../../core/platform/config/broker/machine_brokers.ts";
import { BROKERS_PER_MACHINE_MAX } from "../../core/platform/config/broker/machine_steps.ts";
import { ObjectStoreError } from "../../core/platform/objects/object_store.ts";
import { openObjectStore } from "../../core/platform/objects/open_store.ts";
import { readFileOrPipe } from "../../core/tools/cli/read_text.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  absolute,
  validityFlags,
} from "../../core/tools/site/certificate_authority.ts";
import {
  SiteFolder,
  type SiteNode,
} from "../../core/tools/site/site_folder.ts";
import {
  brokersOf,
  portsOf,
  registryPortOf,
  restPortOf,
  TIERED_URL,
  USUAL_PORT,
} from "./_site_files.ts";
import {
  addNodes,
  hasUsualRegistry,
  hasUsualRest,
  writeSite,
} from "./_write_site.ts";
import {
  isAbsolutePath,
  normalPath,
  withoutTrailingSlash,
} from "../../core/platform/host/paths.ts";
import { quoted } from "../../core/platform/base/command_call.ts";

const NODES_MIN = 3;
/** The two ports above it are used too. */
const PORT_MAX = 65_533;
const NEW_CLUSTER_FLAGS = [
  "ca-from",
  "from",
  "registry",
  "rest",
  "tiered-storage",
  "tiered-credentials",
] as const;

export default command({
  details: `
    Writes a folder for each node, with its server.properties, certificate and secrets. TLS, SCRAM,
    ACLs, the audit log and metrics are on. Copy the folder to its machine, and run kq broker start
    with the file. DIR also gets the CA, an administrator's profile, the credentials for backups,
    and a file for kq apply. No existing file is changed.

    A node uses the ports 9092, 9093 and 9404, or else PORT and the two above it. With
    --brokers-per-machine, each further broker adds 10000 to the node's id and 100 to its first
    port. A node's brokers share its certificate, its memory limit and its port for metrics.
    Their broker.rack is their host, so that other tools keep replicas on separate machines.`,
  args: [{
    name: "HOST",
    doc:
      "The name or address by which clients and nodes reach a node, optionally with :PORT",
    many: true,
  }],
  flags: {
    out: {
      kind: "text",
      value: "DIR",
      default: "site",
      doc: "The folder to write",
    },
    add: {
      kind: "switch",
      doc:
        "Add nodes to the cluster in DIR, with the settings of its first node",
    },
    data: {
      kind: "text",
      value: "PATH",
      doc:
        "The nodes' log.dirs (default: /var/lib/kq; on localhost, data in each node's folder)",
    },
    "brokers-per-machine": {
      kind: "whole",
      value: "N",
      min: 1,
      max: BROKERS_PER_MACHINE_MAX,
      doc:
        "Run N brokers on each node, to use N cores (default: 1; with --add or --from, as in that site)",
    },
    registry: {
      kind: "switch",
      doc: "Serve the schema registry over HTTPS, on port 8081 or else PORT+3",
    },
    rest: {
      kind: "switch",
      doc: "Produce and consume over HTTPS, on port 8082 or else PORT+4",
    },
    "tiered-storage": {
      kind: "text",
      value: "URL",
      doc: "Turn on tiered storage: s3://BUCKET/PREFIX, or a shared directory",
    },
    "tiered-credentials": {
      kind: "text",
      value: "FILE",
      doc: "Give the nodes this AWS credentials file for the bucket",
    },
    from: {
      kind: "text",
      value: "DIR",
      doc:
        "Rebuild this lost site: keep its settings and your files, with a new cluster id and new secrets",
    },
    "ca-from": {
      kind: "text",
      value: "DIR",
      doc:
        "Use the CA of this earlier site, so that clients keep their trust store",
    },
    ...validityFlags,
    ...dryRunFlags,
    ...outputFlags,
  },
  permissions: null,
  noUndo: "it writes local files, so keep a copy of the folder",
  examples: [
    "kq cluster init kq1 kq2 kq3 --out site",
    "kq cluster init kq1 kq2 kq3 --registry --tiered-storage s3://bucket/tiered-1",
    "kq cluster init kq1 kq2 kq3 --brokers-per-machine 4",
    "kq cluster init kq4 --out site --add",
    "kq cluster init localhost:19092 localhost:19192 localhost:19292 --out trial",
  ],
  run: async (context, { flags, args }) => {
    const {
      out,
      add: isAdding,
      "ca-from": caFrom,
      "brokers-per-machine": brokerCount,
    } = flags;
    if (out === "" || /[:}]/.test(absolute(context, out))) {
      throw new UsageError(
        `--out: expected a path without ":" and "}", which config providers cannot read, got ${
          JSON.stringify(out)
        }`,
      );
    }
    const stray = NEW_CLUSTER_FLAGS.find((name) =>
      (flags[name] ?? false) !== false
    );
    if (isAdding && stray) {
      throw new UsageError(
        `--${stray} applies to a new cluster, not with --add`,
      );
    }
    const site = new SiteFolder(context, withoutTrailingSlash(out));
    const existing = isAdding ? site.nodes() : [];
    const firstId = (existing.at(-1)?.id ?? 0) + 1;
    const named = args.map((text, index) => parseNode(text, firstId + index));
    if (isAdding) {
      for (const { folder } of named) {
        requireUnused(
          context,
          `${site.path}/${folder}`,
          "copy that folder to the node",
        );
      }
    } else {
      requireUnused(
        context,
        site.path,
        "use another --out, or --add to add a node",
      );
      if (named.length < NODES_MIN) {
        throw new UsageError(
          `expected at least ${NODES_MIN} hosts, so that one may fail, got ${named.length}; kq certs create secures a single broker`,
        );
      }
    }
    const former = flags.from === undefined
      ? undefined
      : new SiteFolder(context, flags.from);
    if (
      former &&
      normalPath(absolute(context, out)).startsWith(
        `${normalPath(absolute(context, former.path))}/`,
      )
    ) {
      throw new UsageError("--out must be outside the folder of --from");
    }
    const source = isAdding ? site : former;
    const models = source?.nodes() ?? [];
    const nodes = named.map((node): SiteNode => {
      const model = models.find(({ folder }) => folder === node.folder) ??
        models.at(0);
      return { ...node, brokerCount: brokerCount ?? model?.brokerCount ?? 1 };
    });
    const multiBrokerNodes = nodes.filter((node) => node.brokerCount > 1);
    multiBrokerNodes.forEach(checkFurtherBrokers);
    checkPlacement(
      [...existing, ...nodes],
      flags.data,
      {
        hasRegistry: flags.registry ||
          source !== undefined && hasUsualRegistry(source, models[0]),
        hasRest: flags.rest ||
          source !== undefined && hasUsualRest(source, models[0]),
      },
    );
    const {
      "tiered-storage": tieredUrl,
      "tiered-credentials": credentialsFile,
    } = flags;
    await checkTiering(context, tieredUrl, credentialsFile, former);
    const authority = caFrom === undefined
      ? undefined
      : new SiteFolder(context, caFrom).authority();
    if (flags["dry-run"]) {
      return noteDryRun(
        context,
        `write ${
          nodes.map(({ folder }) => `${site.path}/${folder}`).join(", ")
        }`,
      );
    }
    if (isAdding) {
      await addNodes(context, site, existing[0], nodes, {
        ...flags,
        brokerCount,
      });
    } else {
      await writeSite(context, site, nodes, {
        ...flags,
        brokerCount,
        authority,
        former,
        hasRegistry: flags.registry,
        hasRest: flags.rest,
        tieredUrl,
        tieredCredentials: credentialsFile
          ? await readFileOrPipe(context, credentialsFile)
          : undefined,
      });
    }
    await printRows(context.out, flags.output, {
      columns: [{ field: "node" }, { field: "address" }, { field: "folder" }],
      nameField: "folder",
      rows: nodes.map((node) => ({
        node: node.id,
        address: formatAddress(node),
        folder: `${site.path}/${node.folder}`,
      })),
    });
    await context.out.flush();
    for (const node of multiBrokerNodes) {
      const brokers = brokersOf(node);
      context.note(
        `node ${node.id} runs brokers ${
          brokers.map(({ id }) => id).join(", ")
        }: clients and nodes must reach its ports ${
          brokers.map(({ port }) => port).join(", ")
        }`,
      );
    }
    context.note(
      "copy each folder to its machine, and there run: kq broker start FOLDER/server.properties",
    );
    context.note(
      isAdding
        ? `then move replicas to it: kq broker add ${
          nodes.map(({ id }) => id).join()
        }`
        : `then connect with KQ_PROFILE_FILE=${
          quoted(`${site.path}/admin.toml`)
        }, and keep ${site.path} safe: it has all keys and passwords`,
    );
  },
});

function parseNode(text: string, id: number): Omit<SiteNode, "brokerCount"> {
  const [, literal, name, digits] =
    /^(?:\[([\da-f:]+)\]|([a-z\d](?:[a-z\d.-]*[a-z\d])?))(?::(\d+))?$/.exec(
      text.toLowerCase(),
    ) ?? [];
  const host = literal ?? name ?? "";
  const port = Number(digits ?? USUAL_PORT);
  const isName = name !== undefined && /[a-z]/.test(name);
  if (!(isName || addressBits(host)?.value) || port < 1 || port > PORT_MAX) {
    throw new UsageError(
      `HOST: expected a name or an address, such as kq1, 10.0.0.7:9092 or [fd00::7], got ${
        JSON.stringify(text)
      }`,
    );
  }
  const suffix = port === USUAL_PORT ? "" : `-${port}`;
  return {
    id,
    host,
    hosts: [host],
    port,
    folder: `nodes/${host.replaceAll(":", "_")}${suffix}`,
  };
}

function requireUnused(
  { host: { disk } }: CommandContext,
  path: string,
  advice: string,
): void {
  const found = disk.stat(path);
  if (found === null || (found.isDirectory && disk.list(path).length === 0)) {
    return;
  }
  throw new ExitError(
    ExitCode.REFUSED,
    `${path} already exists, and nothing was changed: ${advice}`,
  );
}

/** Rejects a node whose further brokers would have no valid id or port. */
function checkFurtherBrokers(node: SiteNode): void {
  if (node.id >= BROKER_ID_STEP) {
    throw new UsageError(
      `node ${node.id} can run only one broker, because its id is not below ${BROKER_ID_STEP}: use --brokers-per-machine 1`,
    );
  }
  const { id, port } = brokersOf(node).at(-1)!;
  if (port > 65_535) {
    throw new UsageError(
      `broker ${id} would need port ${port}: give ${
        formatAddress(node)
      } a lower port`,
    );
  }
}

/** Rejects nodes that could not reach each other, or would share a port or a log directory. */
function checkPlacement(
  nodes: readonly SiteNode[],
  data: string | undefined,
  { hasRegistry, hasRest }: { hasRegistry: boolean; hasRest: boolean },
): void {
  const isLocal = nodes.some(({ host }) => isLoopback(host));
  if (isLocal && !nodes.every(({ host }) => isLoopback(host))) {
    throw new UsageError(
      "other machines cannot reach a node on localhost: use its host name",
    );
  }
  if (data !== undefined && isLocal) {
    throw new UsageError(
      "--data: nodes on one machine cannot share a directory; without it, each keeps its data in its own folder",
    );
  }
  if (data !== undefined && !isAbsolutePath(data)) {
    throw new UsageError(
      `--data: expected an absolute path, got ${JSON.stringify(data)}`,
    );
  }
  const furtherPorts = nodes.some(({ brokerCount }) => brokerCount > 1)
    ? `, and PORT+${PORT_STEP}, PORT+${
      2 * PORT_STEP
    } and so on for its further brokers; for example, use ports that are 10 apart`
    : "";
  const used = new Set<string>();
  for (const node of nodes) {
    const host = node.host === "localhost" ? "127.0.0.1" : node.host;
    const ports = [
      ...portsOf(node),
      ...hasRegistry ? [registryPortOf(node)] : [],
      ...hasRest ? [restPortOf(node)] : [],
      ...brokersOf(node).slice(1).map(({ port }) => port),
    ];
    for (
      const place of isLocal
        ? ports.map((port) => formatAddress({ host, port }))
        : [host]
    ) {
      if (used.has(place)) {
        throw new UsageError(
          `two nodes would use ${place}: give each its own ${
            isLocal
              ? `${
                hasRest ? "five" : hasRegistry ? "four" : "three"
              } ports${furtherPorts}`
              : "machine"
          }`,
        );
      }
      used.add(place);
    }
  }
}

/** Sends no request, because this machine need not reach the store. */
async function checkTiering(
  { host }: CommandContext,
  url: string | undefined,
  credentialsFile: string | undefined,
  former: SiteFolder | undefined,
): Promise<void> {
  const formerUrl = former?.settings(former.nodes()[0]).get(TIERED_URL);
  const prefixOf = (text: string): string =>
    text.trim().replace(/^file:\/\/|\/*(\?.*)?$/g, "");
  if (formerUrl && prefixOf(url ?? formerUrl) === prefixOf(formerUrl)) {
    throw new UsageError(
      `--from: that cluster's tiered storage is ${formerUrl}, which two clusters cannot share: give --tiered-storage a new prefix`,
    );
  }
  if (credentialsFile !== undefined && !url?.startsWith("s3://")) {
    throw new UsageError(
      "--tiered-credentials needs --tiered-storage s3://BUCKET/PREFIX",
    );
  }
  if (url === undefined) return;
  if (!/^(s3:\/|file:\/\/)?\//.test(url)) {
    throw new UsageError(
      "--tiered-storage: expected s3://BUCKET/PREFIX, or the absolute path of a directory that all nodes share",
    );
  }
  // Such a profile exists on the nodes only.
  if (credentialsFile === undefined && /[?&]profile=/.test(url)) return;
  try {
    (await openObjectStore(url, {
      host,
      credentialsFile,
      env: () => undefined,
    })).close();
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error;
    throw new UsageError(`--tiered-storage: ${error.message}`);
  }
}
