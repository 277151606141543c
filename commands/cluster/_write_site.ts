// Writes the folders of `kq cluster init`: a new site, a rebuilt site, or more nodes.

import { BOOTSTRAP_CHECKPOINT } from "../../core/log/metadata_log/read_log.ts";
import type { ScramCredential } from "../../core/platform/security/sasl/scram_credential.ts";
import type { Authority } from "../../core/platform/security/tls/issue.ts";
import { randomUuid } from "../../core/replication/metadata/uuid.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import {
  encodeBootstrapUsers,
  newCredential,
  newSecret,
  NODE_USERS,
  PASSWORD_FILES,
} from "../../core/tools/site/bootstrap_users.ts";
import { absolute } from "../../core/tools/site/certificate_authority.ts";
import type {
  SiteFolder,
  SiteNode,
} from "../../core/tools/site/site_folder.ts";
import {
  clientFiles,
  joiningProperties,
  RACK,
  rebuiltProperties,
  REGISTRY_LISTENERS,
  registryListener,
  REST_LISTENERS,
  restListener,
  serverProperties,
  type SiteFeatures,
  TIERED_CREDENTIALS,
  withBrokerCount,
  withFeatures,
  withHostRack,
} from "./_site_files.ts";

/** These belong to one cluster, or to one node, and are never copied to another. */
const CLUSTER_FILES = [
  "nodes",
  "backup",
  "ca",
  "ca.old",
  "ca.crt",
  ".git",
  "admin.toml",
  "admin.properties",
  "admin.password",
  "metrics.password",
];
const BACKUP_FILES = ["backup.key", "backup.password", "client.properties"];
const NODE_FILES = [
  "server.properties",
  "tls.key",
  "tls.crt",
  "ca.crt",
  "node.login",
  BOOTSTRAP_CHECKPOINT,
  "data",
];

interface NodeOptions {
  readonly data: string | undefined;
  readonly days: number;
  /** Replaces the `brokers.per.machine` that a node would inherit. */
  readonly brokerCount: number | undefined;
}

interface SiteOptions extends NodeOptions, SiteFeatures {
  readonly authority: Authority | undefined;
  /** The site whose settings and added files the new one gets. */
  readonly former: SiteFolder | undefined;
}

export async function writeSite(
  context: CommandContext,
  site: SiteFolder,
  nodes: readonly SiteNode[],
  options: SiteOptions,
): Promise<void> {
  const { host } = context;
  const { former, data, tieredCredentials } = options;
  const authority = await site.writeAuthority(options.authority);
  await site.write("ca.crt", authority.certificate);
  await site.write("backup/backup.key", `${newSecret(host)}\n`, "secret");
  for (
    const [name, text] of Object.entries(
      clientFiles(nodes, absolute(context, site.path)),
    )
  ) {
    await site.write(name, text);
  }
  if (former !== undefined) {
    const ignored = site.text(".gitignore");
    await site.copyFrom(former, ".", ".", CLUSTER_FILES);
    await site.copyFrom(former, "backup", "backup", BACKUP_FILES);
    const lines = new Set(
      `${ignored}${site.text(".gitignore")}`.trim().split("\n"),
    );
    await site.write(".gitignore", `${[...lines].join("\n")}\n`);
  }
  // The spare super user exists from the start, so that a restore brings no old password for it.
  const users = new Map<string, ScramCredential>([[
    NODE_USERS[1],
    newCredential(host, null),
  ]]);
  for (const [user, name] of Object.entries(PASSWORD_FILES)) {
    const password = newSecret(host);
    users.set(user, newCredential(host, password));
    await site.write(name, password, "secret");
  }
  const checkpoint = encodeBootstrapUsers(host, users);
  const login = `username=${NODE_USERS[0]}\npassword=${newSecret(host)}\n`;
  const cluster = {
    nodes,
    clusterId: randomUuid((count) => host.randomBytes(count)),
    data,
  };
  const needsRacks = nodes.some(({ brokerCount }) => brokerCount > 1) &&
    new Set(nodes.map((node) => node.host)).size === nodes.length &&
    !former?.nodes().some((node) => former.settings(node).has(RACK));
  for (const node of nodes) {
    const { folder } = node;
    const namesake = former?.nodes().find((each) => each.folder === folder);
    const properties = former === undefined
      ? serverProperties(node, cluster)
      : rebuiltProperties(
        await inherit(
          context,
          former,
          namesake ?? former.nodes()[0],
          site,
          node,
          data,
        ),
        node,
        cluster,
      );
    await site.issue(authority, namesake ?? node, options.days);
    await site.write(`${folder}/ca.crt`, authority.certificate);
    await site.write(`${folder}/node.login`, login, "secret");
    await site.write(`${folder}/${BOOTSTRAP_CHECKPOINT}`, checkpoint, "secret");
    if (tieredCredentials !== undefined) {
      await site.write(
        `${folder}/${TIERED_CREDENTIALS}`,
        tieredCredentials,
        "secret",
      );
    }
    await site.write(
      `${folder}/server.properties`,
      withBrokerCount(
        withFeatures(
          needsRacks ? withHostRack(properties, node) : properties,
          node,
          options,
        ),
        options.brokerCount,
      ),
      former === undefined ? "create" : "secret",
    );
  }
}

export async function addNodes(
  context: CommandContext,
  site: SiteFolder,
  model: SiteNode,
  nodes: readonly SiteNode[],
  { data, days, brokerCount }: NodeOptions,
): Promise<void> {
  // While the CA is being replaced, clients may not trust the new one yet.
  const authority = site.authority(
    site.isSignedBy("ca.old", model) ? "ca.old" : "ca",
  );
  const [trusted, login] = ["ca.crt", "node.login"].map((name) =>
    site.text(`${model.folder}/${name}`)
  );
  for (const node of nodes) {
    const { folder } = node;
    const properties = await inherit(context, site, model, site, node, data);
    await site.issue(authority, node, days);
    await site.write(`${folder}/ca.crt`, trusted);
    await site.write(`${folder}/node.login`, login, "secret");
    // The operator may have added secrets to it.
    await site.write(
      `${folder}/server.properties`,
      withBrokerCount(properties, brokerCount),
      "secret",
    );
  }
}

/** Whether a node has the registry listener that `--registry` writes. */
export function hasUsualRegistry(site: SiteFolder, node: SiteNode): boolean {
  return site.settings(node).get(REGISTRY_LISTENERS) === registryListener(node);
}

/** Whether a node has the listener that `--rest` writes. */
export function hasUsualRest(site: SiteFolder, node: SiteNode): boolean {
  return site.settings(node).get(REST_LISTENERS) === restListener(node);
}

/** Copies the added files that the model's settings name. @returns Those settings, with the node's addresses. */
async function inherit(
  { host, note }: CommandContext,
  source: SiteFolder,
  model: SiteNode,
  site: SiteFolder,
  node: SiteNode,
  data: string | undefined,
): Promise<string> {
  const text = source.text(`${model.folder}/server.properties`);
  const settings = source.settings(model);
  const values = [...settings.values()].join();
  const unused = host.disk.list(`${source.path}/${model.folder}`).filter((
    name,
  ) => !values.includes(name));
  await site.copyFrom(source, model.folder, node.folder, [
    ...NODE_FILES,
    ...unused,
  ]);
  if (!source.isSignedBy("ca", model) && !source.isSignedBy("ca.old", model)) {
    note(
      `warning: node ${model.id} has a certificate from another CA: replace the new tls.key and tls.crt too`,
    );
  }
  if (model.folder === node.folder) return text;
  // A site without racks gets none: Apache Kafka's tools reject a cluster in which only some brokers have one.
  const hasHostRack = settings.get(RACK) === model.host;
  for (const key of [...hasHostRack ? [] : [RACK], "broker.machine"]) {
    if (!settings.has(key)) continue;
    note(
      `warning: node ${model.id} has a ${key}: set one in the new server.properties too`,
    );
  }
  if (settings.get("listeners")?.split("://").length !== 3) {
    note(
      `warning: the listeners of node ${model.id} were edited: check those in the new server.properties`,
    );
  }
  return withFeatures(joiningProperties(text, node, data, hasHostRack), node, {
    hasRegistry: hasUsualRegistry(source, model),
    hasRest: hasUsualRest(source, model),
  });
}
