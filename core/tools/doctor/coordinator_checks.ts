// kq doctor checks for the coordinators that brokers are configured with, and for a
// coordinator's configuration file.

import { readNamedFile } from "../cli/read_text.ts";
import type { CommandContext } from "../cli/command.ts";
import { serverText } from "../../client/zookeeper/connect_string.ts";
import { connectZooKeeper } from "../../client/zookeeper/zookeeper_client.ts";
import { loadCoordinatorConfig } from "../../platform/config/coordinator/coordinator_config_load.ts";
import { parseProperties } from "../../platform/config/properties.ts";
import { portsOf } from "../../ensemble/coordinator_server.ts";
import { membershipOf } from "../../ensemble/membership.ts";
import { openPorts } from "../../ensemble/open_ports.ts";
import {
  detachedText,
  ensembleStatus,
  serverStatus,
} from "../../ensemble/server_status.ts";
import type { Address, Host } from "../../platform/host/host.ts";
import { isLoopback } from "../../platform/base/ip_network.ts";
import {
  type Check,
  type ExaminedZooCfg,
  type Finding,
  type Findings,
  ofEach,
  openFindings,
} from "./check.ts";
import { divergenceFinding } from "./voter_check.ts";
import {
  type ExaminedCluster,
  NotAvailableError,
  type Texts,
} from "./examined_cluster.ts";
import { zookeeperProperties } from "../cli/jaas_file.ts";
import { openZnodes } from "../../client/zookeeper/znode_acl.ts";
import {
  CONNECT,
  hasMetadataQuorum,
  RESPONSE_TIMEOUT_MS,
  serversOf,
  statusCommand,
} from "../health/ensemble_health.ts";
import { scaledLimitMs } from "../connection/time_limits.ts";
import { lacksThirdVoter } from "../health/cluster_health.ts";
import type { Tunnel } from "../../client/tunnel.ts";
import { throughTunnel } from "../connection/tunneled_host.ts";
import { quoted } from "../../platform/base/command_call.ts";

export const coordinatorChecks: readonly Check[] = [{
  name: "coordinators",
  ofFile: ({ host, texts }) =>
    ensembleFindings(host, texts, RESPONSE_TIMEOUT_MS),
  ofCluster: quorumFindings,
  ofZooCfg: ({ membership }) => even(membership?.members.voterCount ?? 1),
}, {
  name: "open-coordinators",
  ...ofBrokers(async (host, texts, timeoutMs) => [
    ...await ofEach(
      serversOf(texts),
      (address) => letsIn(host, address, timeoutMs),
    ),
    ...await unsecuredZnodes(host, texts, timeoutMs),
  ]),
  ofZooCfg: ({ path, config, membership }) =>
    openFindings(path, openPorts(config, portsOf(config, membership))),
}];

/**
 * @returns `null` if the file is a broker's.
 * @throws {ConfigError} If a coordinator would not start with it.
 */
export function readZooCfg(
  context: CommandContext,
  path: string,
): ExaminedZooCfg | null {
  const read = (name: string) => ({
    name,
    bytes: readNamedFile(context, name),
  });
  const file = read(path);
  if (!parseProperties(file.bytes, path).texts.has("dataDir")) return null;
  const loaded = loadCoordinatorConfig({
    file,
    properties: zookeeperProperties(context),
    readDynamic: read,
  });
  const membership = membershipOf({ ...loaded, disk: context.host.disk });
  return { ...loaded, path, membership, host: context.host };
}

/** One check for both a broker's file and a running broker; all brokers of a cluster use the same ensemble. */
function ofBrokers(
  look: (host: Host, texts: Texts, timeoutMs: number) => Promise<Findings>,
): Omit<Check, "name"> {
  return {
    ofFile: ({ host, texts }) => look(host, texts, RESPONSE_TIMEOUT_MS),
    ofCluster: async (cluster) =>
      look(
        throughTunnel(cluster.host, tunnelOf(cluster)),
        await cluster.brokerTexts(cluster.brokers[0].id),
        responseTimeoutMs(cluster),
      ),
  };
}

function tunnelOf({ admin }: ExaminedCluster): Tunnel | undefined {
  return admin.cluster.settings.tunnel;
}

function responseTimeoutMs({ admin }: ExaminedCluster): number {
  return scaledLimitMs(admin.cluster, RESPONSE_TIMEOUT_MS);
}

/** No setting names the voters of a dynamic quorum, so its leader is asked. */
async function quorumFindings(cluster: ExaminedCluster): Promise<Findings> {
  const texts = await cluster.brokerTexts(cluster.brokers[0].id);
  if (texts.get(CONNECT) || texts.get("controller.quorum.voters")) {
    return await ensembleFindings(
      throughTunnel(cluster.host, tunnelOf(cluster)),
      texts,
      responseTimeoutMs(cluster),
      tunnelOf(cluster),
    );
  }
  const { voters, brokers } = await cluster.health();
  if (voters.length === 0) {
    if (!await hasMetadataQuorum(cluster.admin)) return [];
    throw new NotAvailableError(
      "the brokers do not describe the metadata quorum",
    );
  }
  // Any other even count may be a step of a planned change, and is only a note.
  const isFragile = lacksThirdVoter({ voters, brokers });
  return even(voters.length).map((finding) =>
    isFragile ? finding : { note: `${finding.what}; ${finding.why}` }
  );
}

/** The voters are counted as the ensemble reports them, or else as the settings name them. */
async function ensembleFindings(
  host: Host,
  texts: Texts,
  timeoutMs: number,
  tunnel?: Tunnel,
): Promise<Findings> {
  const servers = serversOf(texts);
  if (servers.length === 0) {
    return even(
      (texts.get("controller.quorum.voters") ?? "").split(",").length,
    );
  }
  const statuses = await Promise.all(
    servers.map((address) => serverStatus(host, address, timeoutMs)),
  );
  const { voterCount, hasQuorum, detached } = ensembleStatus(statuses);
  const usesTls = /^true$/i.test(
    texts.get("zookeeper.ssl.client.enable")?.trim() ?? "",
  );
  const command = statusCommand(servers, tunnel) +
    (usesTls ? " --zk-tls-config-file FILE" : "");
  return [
    ...even(voterCount ?? servers.length),
    ...statuses.filter(({ error }) => error !== null).map(({ address }) =>
      // The ensemble may be closed to this machine, and doctor does not connect with TLS.
      !hasQuorum || usesTls
        ? new NotAvailableError(
          `cannot query the coordinator ensemble from here; run ${command}`,
        )
        : {
          what: `the coordinator ${
            serverText(address)
          } is unreachable or not serving`,
          why: "the ensemble tolerates fewer failures",
          mend: `start it if it is stopped, or remove it from ${CONNECT}`,
        }
    ),
    ...detached.map((server) => ({
      what: `the coordinator ${detachedText(server)}`,
      why: "brokers that connect to it see other metadata",
      mend: "restart it with the server.N lines of the ensemble",
    })),
    ...statuses.filter(({ setAsideCount }) => setAsideCount).map((
      { address },
    ) =>
      divergenceFinding(
        `the coordinator ${
          serverText(address)
        } has set aside metadata that diverged`,
      )
    ),
  ];
}

function even(count: number): Finding[] {
  return count % 2 === 1 ? [] : [{
    what: `${count} coordinators vote`,
    why: `they tolerate no more failures than ${count - 1} would`,
    mend: "add one: kq coordinator grow, or with KRaft a controller",
  }];
}

/** @throws {NotAvailableError} If no server accepts a connection: it may still be open to other machines. */
async function requireReachable(
  host: Host,
  servers: readonly Address[],
  timeoutMs: number,
): Promise<void> {
  await Promise.any(
    servers.map(async (address) =>
      (await host.net.connect(address, { timeoutMs })).close()
    ),
  ).catch(() => {
    throw new NotAvailableError(
      `the coordinator ${
        servers.map(serverText).join()
      } is unreachable from here`,
    );
  });
}

/** A server that rejects the client is not open. */
async function letsIn(
  host: Host,
  address: Address,
  timeoutMs: number,
): Promise<Findings> {
  if (isLoopback(address.host)) return [];
  const connect = serverText(address);
  const isOpen = await connectZooKeeper({
    host,
    connect,
    timeoutMs,
  })
    .then((client) => client.exists("/").finally(() => client.close()))
    .then(() => true, () => false);
  if (!isOpen) await requireReachable(host, [address], timeoutMs);
  return !isOpen ? [] : [{
    what: `the coordinator ${connect} responds without authentication`,
    why: "any client that reaches it can read the cluster's metadata, and " +
      "change znodes without an ACL",
    mend: "use secureClientPort instead of clientPort, or set " +
      "sessionRequireClientSASLAuth=true",
  }];
}

/** Connects without authentication: an ensemble that rejects such clients exposes nothing. */
async function unsecuredZnodes(
  host: Host,
  texts: Texts,
  timeoutMs: number,
): Promise<Findings> {
  const connect = texts.get(CONNECT);
  if (
    !connect || !/^true$/i.test(texts.get("zookeeper.set.acl")?.trim() ?? "")
  ) return [];
  const paths = await connectZooKeeper({
    host,
    connect,
    timeoutMs,
  })
    .then((client) => openZnodes(client).finally(() => client.close()))
    .catch(async () => {
      await requireReachable(host, serversOf(texts), timeoutMs);
      return [];
    });
  const mend = `kq zk secure -z ${quoted(connect)}`;
  if (paths.some((path) => path !== "/")) {
    return [{
      what: `znodes are open despite zookeeper.set.acl=true: ${
        paths.join(", ")
      }`,
      why:
        "the setting applies only to new znodes, so any client can change these",
      mend,
    }];
  }
  // Only a note, because the root may have to stay open for other users of the ensemble.
  return paths.length === 0 ? [] : [{
    note:
      `the cluster's root znode is open despite zookeeper.set.acl=true; any client can create and delete top-level znodes. Fix: ${mend}`,
  }];
}
