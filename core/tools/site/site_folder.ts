// The folder that `kq cluster init` writes, and the certificates in it.
//
//   DIR/ca/           the CA that signs: ca.crt and ca.key
//   DIR/ca.old/       its predecessor, while the CA is being replaced
//   DIR/ca.crt        the CAs that clients trust
//   DIR/nodes/HOST/   everything that one node needs

import {
  makeDirectoryDurably,
  replaceFile,
} from "../../platform/host/replace_file.ts";
import { encodeHex, encodeUtf8 } from "../../platform/base/bytes.ts";
import { addressBits } from "../../platform/base/ip_network.ts";
import { DAY_MS } from "../../platform/base/units.ts";
import { parseAddresses } from "../../platform/config/broker/listeners.ts";
import { parseProperties } from "../../platform/config/properties.ts";
import type { Address } from "../../platform/host/host.ts";
import { certificatesIn, chainProblem } from "../../platform/host/tls/chain.ts";
import { altHosts, namesHost } from "../../platform/host/tls/names.ts";
import { parseCertificate } from "../../platform/host/tls/x509.ts";
import {
  type Authority,
  makeAuthority,
} from "../../platform/security/tls/issue.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import {
  AUTHORITY_DAYS,
  readAuthority,
  validity,
} from "./certificate_authority.ts";
import { folderOf } from "../../platform/host/paths.ts";

/** X.509 limits the length of a common name. */
const COMMON_NAME_MAX = 64;

export interface SiteNode extends Address {
  readonly id: number;
  /** Relative to the site's folder. */
  readonly folder: string;
  /** The hosts of all its advertised listeners. */
  readonly hosts: readonly string[];
  /** Its `brokers.per.machine`. The id and the port are those of the first broker. */
  readonly brokerCount: number;
}

export const siteArgument = {
  name: "DIR",
  doc: "The folder that kq cluster init wrote",
} as const;

/** Reads and writes a site's files, by their names relative to its folder. */
export class SiteFolder {
  constructor(
    private readonly context: CommandContext,
    readonly path: string,
  ) {}

  has(name: string): boolean {
    return this.context.host.disk.stat(`${this.path}/${name}`) !== null;
  }

  read(name: string): Uint8Array {
    return this.context.host.readFile(`${this.path}/${name}`);
  }

  text(name: string): string {
    return new TextDecoder().decode(this.read(name));
  }

  /** A node's `server.properties`, with its variables as they are written. */
  settings({ folder }: Pick<SiteNode, "folder">): ReadonlyMap<string, string> {
    const name = `${folder}/server.properties`;
    return parseProperties(this.read(name), `${this.path}/${name}`).texts;
  }

  /**
   * Copies what the operator has added to a folder. Any of it may be a secret.
   *
   * @param skipped The names in `from` that are not copied.
   */
  async copyFrom(
    source: SiteFolder,
    from: string,
    to: string,
    skipped: readonly string[] = [],
  ): Promise<void> {
    const { disk } = this.context.host;
    // A node that runs in its folder may keep its log directory there.
    if (!source.has(from) || source.has(`${from}/meta.properties`)) return;
    for (const name of disk.list(`${source.path}/${from}`)) {
      const found = disk.stat(`${source.path}/${from}/${name}`);
      if (found === null || skipped.includes(name)) continue;
      if (found.isDirectory) {
        await this.copyFrom(source, `${from}/${name}`, `${to}/${name}`);
      } else {
        await this.write(
          `${to}/${name}`,
          source.read(`${from}/${name}`),
          "secret",
        );
      }
    }
  }

  async write(
    name: string,
    content: string | Uint8Array,
    mode: "create" | "secret" = "create",
  ): Promise<void> {
    const { disk } = this.context.host;
    const path = `${this.path}/${name}`;
    await makeDirectoryDurably(disk, folderOf(path), "public");
    await replaceFile(
      disk,
      path,
      typeof content === "string" ? encodeUtf8(content) : content,
      mode,
    );
  }

  /** In the order of their ids. @throws {ExitError} If this is not a site's folder. */
  nodes(): SiteNode[] {
    const { disk } = this.context.host;
    const names = this.has("nodes") ? disk.list(`${this.path}/nodes`) : [];
    const nodes = names.map((name) => `nodes/${name}`)
      .filter((folder) =>
        disk.stat(`${this.path}/${folder}`)?.isDirectory &&
        this.has(`${folder}/server.properties`)
      )
      .map((folder) => this.#readNode(folder));
    if (nodes.length > 0) return nodes.sort((a, b) => a.id - b.id);
    throw new ExitError(
      ExitCode.NOT_FOUND,
      `${this.path} has no nodes: name the folder that kq cluster init wrote`,
    );
  }

  /** @throws {ExitError} If the CA is missing. */
  authority(folder = "ca"): Authority {
    const known = readAuthority(this.context, `${this.path}/${folder}`);
    if (known !== null) return known;
    throw new ExitError(
      ExitCode.NOT_FOUND,
      `${this.path}/${folder} has no CA: put back its ca.crt and ca.key`,
    );
  }

  /** Without an argument, creates a CA. Its name is unique, because clients look CAs up by name. */
  async writeAuthority(known?: Authority): Promise<Authority> {
    const { host } = this.context;
    const authority = known ?? makeAuthority(host, {
      name: `kq CA ${encodeHex(host.randomBytes(4))}`,
      ...validity(host.clock, AUTHORITY_DAYS),
    });
    await this.write("ca/ca.key", authority.privateKey, "secret");
    await this.write("ca/ca.crt", authority.certificate);
    return authority;
  }

  /** Gives a node a new key and certificate. @returns When the certificate expires. */
  async issue(
    authority: Authority,
    node: SiteNode,
    days: number,
  ): Promise<Date> {
    const { host, folder } = node;
    const { validFromMs, validToMs } = validity(this.context.host.clock, days);
    const ca = parseCertificate(certificatesIn(authority.certificate)[0]);
    if (ca.notAfterMs + DAY_MS < validToMs) {
      this.context.note(
        `warning: the CA expires before the certificate of ${host}: replace it with kq certs rotate-ca`,
      );
    }
    const issued = authority.issue({
      name: host.slice(0, COMMON_NAME_MAX),
      hosts: this.#certifiedHosts(node),
      validFromMs,
      validToMs,
    });
    await this.write(`${folder}/tls.key`, issued.privateKey, "secret");
    await this.write(`${folder}/tls.crt`, issued.certificate);
    return new Date(validToMs);
  }

  /** Whether the CA in a folder has signed a node's certificate, which may have expired. */
  isSignedBy(folder: "ca" | "ca.old", node: SiteNode): boolean {
    const chain = certificatesIn(this.text(`${node.folder}/tls.crt`));
    return chain.length > 0 && this.has(`${folder}/ca.crt`) &&
      chainProblem(
          chain,
          this.text(`${folder}/ca.crt`),
          parseCertificate(chain[0]).notBeforeMs,
        ) === null;
  }

  /** Clients may use any name of the current certificate, so a renewal only adds names. */
  #certifiedHosts({ folder, hosts }: SiteNode): readonly string[] {
    const name = `${folder}/tls.crt`;
    if (!this.has(name)) return hosts;
    const current = parseCertificate(certificatesIn(this.text(name))[0]);
    const kept = altHosts(current);
    // An IP address has several spellings.
    const added = hosts.filter((host) =>
      addressBits(host) === null || !namesHost(current, host)
    );
    return [...new Set([...kept, ...added])];
  }

  #readNode(folder: string): SiteNode {
    const name = `${folder}/server.properties`;
    const texts = this.settings({ folder });
    const key = "advertised.listeners";
    const addresses = texts.get(key)
      ? parseAddresses(key, texts.get(key)!)
      : [];
    const [address] = addresses;
    const hosts = addresses.flatMap(({ host }) => host || []);
    const id = Number(texts.get("node.id"));
    if (address?.host && Number.isInteger(id)) {
      const { host, port } = address;
      // A config provider's variable has a value on the node only.
      const brokerCount = Number(texts.get("brokers.per.machine")) || 1;
      return { id, folder, hosts, host, port, brokerCount };
    }
    throw new ExitError(
      ExitCode.REFUSED,
      `${this.path}/${name}: expected node.id, and a host in ${key}`,
    );
  }
}
