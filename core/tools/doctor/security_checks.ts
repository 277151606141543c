// kq doctor checks for unauthenticated access, and for problems that will lock out
// authenticated clients.

import { asError } from "../../client/client_error.ts";
import type { ClusterNode } from "../../client/metadata.ts";
import { brokerConfig } from "../../platform/config/broker/broker_config.ts";
import { configOfListener } from "../../platform/config/broker/listener_keys.ts";
import { openListeners } from "../../platform/config/broker/open_listeners.ts";
import { readConfig } from "../../platform/config/table.ts";
import { type Host, HostError } from "../../platform/host/host.ts";
import {
  type CertificateEnd,
  endOf,
  shownCertificate,
} from "../../platform/host/tls/certificates.ts";
import { formatAddress } from "../../platform/rpc/client.ts";
import { documentAt } from "../../platform/security/sasl/documents.ts";
import { parseJaasLine } from "../../platform/security/sasl/jaas.ts";
import { parseJwks } from "../../platform/security/sasl/jwks.ts";
import {
  bearerListeners,
  hasSignedTokenSetting,
  unsecuredWarning,
  usesUnsecuredTokens,
} from "../../platform/security/sasl/unsecured_listeners.ts";
import { identityOf } from "../../platform/security/tls/key_store.ts";
import { pemBlocks } from "../../platform/security/tls/pem.ts";
import { tlsServerOf } from "../../platform/security/tls/server_tls.ts";
import {
  type Check,
  DAY_MS,
  type ExaminedFile,
  type ExaminedZooCfg,
  type Findings,
  ofEach,
  openFindings,
} from "./check.ts";
import {
  type ExaminedCluster,
  NotAvailableError,
  type Texts,
} from "./examined_cluster.ts";
import {
  certificatesIn,
  firstToExpire,
  formProblem,
} from "../../platform/host/tls/chain.ts";
import { tlsClientOf } from "../../platform/security/tls/client_tls.ts";
import { withNamesOf } from "../../platform/security/tls/ssl_names.ts";
import {
  brokerToEnsemble,
  ensembleSsl,
} from "../../platform/security/tls/zookeeper_ssl.ts";
import { ListenerTls } from "../../broker/auth/listener_tls.ts";
import { tlsListeners } from "../../broker/lifecycle/check_settings.ts";
import { kraftSettings } from "../../platform/config/broker/kraft_settings.ts";
import {
  issuerWarning,
  lacksIssuer,
} from "../../platform/security/sasl/expected_issuer.ts";
import { peerProblem } from "../../platform/security/tls/own_certificate.ts";
import type { ServerKeys } from "../../platform/security/tls/server_keys.ts";

const SOON_MS = 30 * DAY_MS;
const JWKS = "sasl.oauthbearer.jwks.endpoint.url";
const PROTOCOLS = "listener.security.protocol.map";
const CONTROLLERS = "controller.listener.names";

export const securityChecks: readonly Check[] = [{
  name: "open-listeners",
  ofFile: (file) =>
    openFindings(file.path, [...file.open, ...unsecuredOfFile(file)]),
  ofCluster: (cluster) =>
    ofEach(cluster.brokers, (node) => openOfBroker(cluster, node)),
}, {
  name: "certificates",
  ofFile: (file) =>
    ofEach(
      [certificatesOfFile, ensembleClientCertificates],
      (check) => check(file),
    ),
  ofZooCfg: certificatesOfZooCfg,
  ofCluster: (cluster) =>
    ofEach(cluster.brokers, async (node) =>
      ending(
        cluster.host,
        `broker ${node.id}`,
        await certificatesOfBroker(cluster, node),
      )),
}, {
  name: "jwks",
  ofFile: ({ host, texts }) =>
    ofEach(jwksOf(texts), (url) => missingKeys(host, url, trustOf(texts))),
  ofCluster: (cluster) =>
    ofEach(
      cluster.brokers,
      async ({ id }) =>
        ofEach(jwksOf(await cluster.brokerTexts(id)), (url) => {
          if (/^https?:/i.test(url)) {
            return missingKeys(cluster.host, url, null);
          }
          throw new NotAvailableError(`${url} is on the broker's machine`);
        }),
    ),
}];

function unsecuredOfFile(file: ExaminedFile): string[] {
  return bearerListeners(file).flatMap(({ name }) =>
    usesUnsecuredTokens({ ...file, jaas: file.readJaas() }, name)
      ? unsecuredWarning(name)
      : issuerWarning(
        configOfListener(file.config, file.texts, name, "OAUTHBEARER"),
        name,
      ) ?? []
  );
}

/** JAAS configs are secret, but kq starts without signing keys only for unsecured tokens. */
function unsecuredOfBroker(texts: Texts): string[] {
  const own = listenerTexts(texts, true);
  const config = readConfig(brokerConfig, own);
  return bearerListeners({ config, texts: own })
    .filter(({ name }) => !hasSignedTokenSetting({ config, texts }, name))
    .map(({ name }) => unsecuredWarning(name));
}

/**
 * The listeners of a kq broker that would fail `requireIssuer`.
 *
 * @param set The part of `texts` that is not a default of the broker's release.
 */
export function listenersWithoutIssuer(texts: Texts, set: Texts): string[] {
  const own = new Map([
    ...listenerTexts(texts, true),
    ...[...set].filter(([key]) => key.includes("sasl.oauthbearer.")),
  ]);
  const config = readConfig(brokerConfig, own);
  return bearerListeners({ config, texts: own }).map(({ name }) => name)
    .filter((name) => {
      const listener = configOfListener(config, own, name, "OAUTHBEARER");
      return listener[JWKS] && lacksIssuer(listener);
    });
}

async function openOfBroker(
  cluster: ExaminedCluster,
  node: ClusterNode,
): Promise<Findings> {
  const judge = (texts: Texts) =>
    openFindings(
      `broker ${node.id}`,
      openListeners(readConfig(brokerConfig, texts), texts),
    );
  try {
    const texts = await cluster.brokerTexts(node.id);
    const isKq = await cluster.beans(node.id, "kq:type=Process") !== null;
    return [
      ...judge(listenerTexts(texts, isKq)),
      ...openFindings(
        `broker ${node.id}`,
        isKq ? unsecuredOfBroker(texts) : [],
      ),
    ];
  } catch (error) {
    // One listener is still known: the one that this client connected to.
    const { ssl, login } = cluster.admin.cluster.settings;
    if (ssl !== null || login !== null) throw error;
    const listeners = `PLAINTEXT://${formatAddress(node)}`;
    return [asError(error), ...judge(new Map([["listeners", listeners]]))];
  }
}

/** Only the relevant settings, because kq may not accept another release's other settings. */
function listenerTexts(all: Texts, isKq: boolean): Texts {
  const texts = new Map(
    [...all].filter(([key, text]) =>
      /ssl\.client\.auth$|sasl\.enabled\.mechanisms$/.test(key) ||
      key === PROTOCOLS ||
      (isKq && key === CONTROLLERS) ||
      // Only a controller has listeners that depend on its role.
      (isKq && key === "process.roles" && text.includes("controller"))
    ),
  );
  const former = {
    host: all.get("host.name") ?? "",
    port: Number(all.get("port")),
  };
  const listeners = all.get("listeners") ??
    `PLAINTEXT://${formatAddress(former)}`;
  // The same addresses, in a form that does not require advertised.listeners.
  texts.set("listeners", listeners.replaceAll(/\/\/0\.0\.0\.0:/g, "//:"));
  // Apache Kafka's controllers have listeners too, unencrypted by default.
  for (const name of all.get(CONTROLLERS)?.match(/[^,\s]+/g) ?? []) {
    const known = texts.get(PROTOCOLS) ?? "";
    if (known.toUpperCase().includes(`${name.toUpperCase()}:`)) continue;
    texts.set(PROTOCOLS, `${known},${name}:PLAINTEXT`);
  }
  return texts;
}

async function certificatesOfFile(
  { host, config, texts }: ExaminedFile,
): Promise<Findings> {
  const tls = new ListenerTls({
    host,
    config: () => config,
    texts: () => texts,
    logger: () => {},
  });
  const listeners = tlsListeners(config);
  const kraft = kraftSettings(config);
  if (kraft?.isController === false && kraft.securityProtocol.endsWith("SSL")) {
    const { listenerName: name, securityProtocol } = kraft;
    const { identity } = await tlsClientOf(
      configOfListener(config, texts, name),
      host,
    );
    if (identity !== null) listeners.push({ name, securityProtocol });
  }
  const failures = await ofEach(
    listeners,
    (each) => tls.open(each).then(() => []),
  );
  tls.close();
  return [...failures, ...tls.all.flatMap(findingsOfKeys)];
}

function findingsOfKeys(
  { current, options: { host, name, rules } }: ServerKeys,
): Findings {
  const { identity: { chain }, authorities } = current;
  const form = formProblem(certificatesIn(chain)[0]);
  const trust = form === null
    ? peerProblem(current, rules, host.clock.wallMs())
    : null;
  return [
    ...ending(host, `listener ${name}`, endsOf(chain, authorities)),
    ...form === null ? [] : [{
      what: `listener ${name}: ${form}`,
      why: "kq's clients and other kq brokers reject it",
      mend: "kq certs reissue FILE --ca ca.crt --ca-key ca.key",
    }],
    ...trust === null ? [] : [{
      what: `listener ${name}: ${trust}`,
      why: "its peers reject the connection",
      mend: "correct the certificate or the trust store",
    }],
  ];
}

/** The certificate with which a broker connects to its coordinator ensemble. */
async function ensembleClientCertificates(
  { host, config }: ExaminedFile,
): Promise<Findings> {
  if (!config["zookeeper.ssl.client.enable"]) return [];
  const { identity, authorities } = await withNamesOf(
    "zookeeper.ssl",
    () => tlsClientOf(brokerToEnsemble(config), host),
  );
  if (identity === null) return [];
  return ending(
    host,
    "zookeeper.ssl.keystore.location",
    endsOf(identity.chain, authorities),
    "replace its file",
  );
}

function certificatesOfZooCfg(
  { host, config }: ExaminedZooCfg,
): Promise<Findings> {
  const isUsed = {
    "ssl": config.secureClientPort !== null || config["client.portUnification"],
    "ssl.quorum": config.sslQuorum || config.portUnification,
  };
  return ofEach(["ssl", "ssl.quorum"] as const, async (prefix) => {
    if (!isUsed[prefix]) return [];
    const ssl = ensembleSsl(config, prefix, host);
    const { identity, authorities } = await withNamesOf(
      `ensemble ${prefix}`,
      () => tlsServerOf("of the coordinator", ssl, "none", host),
    );
    return ending(
      host,
      `${prefix}.keyStore.location`,
      endsOf(identity.chain, authorities),
      "replace its file",
    );
  });
}

/** The certificates of a chain, and its CA in the trust store if that expires first. */
function endsOf(chain: string, authorities: string | null): CertificateEnd[] {
  return [
    ...pemBlocks(chain).map(({ text }) => endOf(text)),
    endOf(firstToExpire(`${chain}\n${authorities ?? ""}`).raw),
  ];
}

/** The certificates of all listeners on kq; otherwise that of the listener this client uses. */
async function certificatesOfBroker(
  cluster: ExaminedCluster,
  node: ClusterNode,
): Promise<CertificateEnd[]> {
  const beans = await cluster.beans(node.id, "kq:type=Certificate,*");
  if (beans !== null) {
    return beans.map(({ attributes }) => ({
      subject: String(attributes.Subject),
      notAfterMs: Number(attributes.NotAfterMs),
    }));
  }
  const { ssl, apiTimeoutMs } = cluster.admin.cluster.settings;
  if (ssl === null) {
    throw new NotAvailableError(
      "these brokers report certificates only over TLS",
    );
  }
  const identity = await identityOf(ssl, cluster.host);
  return [await shownCertificate(node, identity, apiTimeoutMs)];
}

function ending(
  { clock }: Host,
  who: string,
  certificates: readonly CertificateEnd[],
  fix = "replace its file, then kq broker reload",
): Findings {
  const nowMs = clock.wallMs();
  return certificates.filter(({ notAfterMs }) => notAfterMs < nowMs + SOON_MS)
    .map(({ subject, notAfterMs }) => ({
      what: `the certificate ${subject} of ${who} ` +
        `${notAfterMs < nowMs ? "ended" : "ends"} on ` +
        new Date(notAfterMs).toISOString().slice(0, 10),
      why: "after that, clients cannot connect",
      mend: fix,
    }));
}

function jwksOf(texts: Texts): Set<string> {
  const named = [...texts].filter(([key, url]) => key.endsWith(JWKS) && url);
  return new Set(named.map(([, url]) => url.trim()));
}

/** A broker's trust settings for the token issuer, which are among its JAAS options. */
function trustOf(texts: Texts): Texts {
  return new Map(
    [...texts].filter(([key]) => key.endsWith(".oauthbearer.sasl.jaas.config"))
      .flatMap(([key, text]) => [...parseJaasLine(text, key).options]),
  );
}

/** @param trust `null` if unknown, because brokers keep it secret. */
async function missingKeys(
  host: Host,
  url: string,
  trust: Texts | null,
): Promise<Findings> {
  let reason = "it has no signing keys";
  try {
    const read = documentAt(host, JWKS, url, { options: trust ?? new Map() });
    if (parseJwks(await read()).length > 0) return [];
  } catch (error) {
    if (!trust && error instanceof HostError && error.kind === "untrusted") {
      throw new NotAvailableError(
        "the issuer responds; the expected issuer is only in the broker's file",
      );
    }
    reason = asError(error).message;
  }
  return [{
    // A password or a query may be a secret.
    what: `cannot fetch token signing keys from ${url} (${reason})`
      .replaceAll(/(?<=\/\/)[^/\s]*@|\?[^\s)]*/g, ""),
    why: "OAUTHBEARER authentication fails after a restart or a key rotation",
    mend: `restore the endpoint, or correct ${JWKS}`,
  }];
}
