// The TLS keys and certificates of a broker's listeners. They are loaded at startup and
// reloaded when the configuration or a file changes. Open connections are not affected.

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import {
  configOfListener,
  listenerPrefix,
} from "../../platform/config/broker/listener_keys.ts";
import type { BrokerListener } from "../../platform/config/broker/listeners.ts";
import type { Host } from "../../platform/host/host.ts";
import type { TlsServer } from "../../platform/host/tls/tls.ts";
import { FrameError } from "../../platform/rpc/frame_reader.ts";
import type { ServerConnection } from "../../platform/rpc/server_connection.ts";
import {
  mappingRules,
  type NameRule,
} from "../../platform/security/tls/mapping_rules.ts";
import { subjectOf } from "../../platform/security/tls/subject.ts";
import { RENEW_MS, Renewed } from "../../platform/security/tls/renewed.ts";
import { sourceOf } from "../../platform/security/tls/ssl_source.ts";
import { tlsServerOf } from "../../platform/security/tls/server_tls.ts";
import {
  certificateLine,
  checkRenewal,
  keyRemarks,
} from "../../platform/security/tls/own_certificate.ts";
import { listenerBetweenBrokers } from "./inter_broker_security.ts";
import { INFO, type Logger } from "../../platform/base/logger.ts";

interface ListenerTlsOptions {
  readonly host: Host;
  readonly config: () => BrokerConfig;
  /** All current settings as they were given. */
  readonly texts: () => ReadonlyMap<string, string>;
  readonly logger: Logger;
}

/** Loads and reloads the TLS keys and certificates of a broker's listeners. */
export class ListenerTls {
  readonly #options: ListenerTlsOptions;
  readonly #keys = new Map<BrokerListener, Renewed<TlsServer>>();
  /** Maps a certificate's subject to a user name, if no SASL authentication follows. */
  readonly #names = new Map<string, NameRule>();
  #stopLooking: () => void = () => {};

  constructor(options: ListenerTlsOptions) {
    this.#options = options;
  }

  /**
   * A listener's certificate, truststore and client authentication mode; `null` if it
   * does not use TLS.
   *
   * @throws {ConfigError} If its keys cannot be used.
   */
  async open(listener: BrokerListener): Promise<(() => TlsServer) | null> {
    if (!listener.securityProtocol.endsWith("SSL")) return null;
    const { host, logger } = this.#options;
    const { name } = listener;
    const tell = (news: string, server: TlsServer) => {
      logger(`Listener ${name}: ${news} ${certificateLine(server)}`, INFO);
      for (const remark of keyRemarks(server, this.#configOf(name), host)) {
        logger(`Listener ${name}: ${remark}`);
      }
    };
    const keys = new Renewed<TlsServer>({
      clock: host.clock,
      source: () => sourceOf(this.#configOf(name), host),
      load: (before) => this.#load(listener, this.#options.texts(), before),
      renewed: (server) =>
        tell("new connections use the reloaded certificate of", server),
      kept: (error) =>
        logger(
          `Listener ${name}: keeps its current certificate, because the new ` +
            `one cannot be used: ${(error as Error).message}`,
        ),
    });
    tell("uses the certificate of", await keys.refresh());
    if (listener.securityProtocol === "SSL") {
      const rules = this.#configOf(name)["ssl.principal.mapping.rules"];
      this.#names.set(name, mappingRules(rules));
    }
    if (this.#keys.size === 0) this.#lookAgain();
    this.#keys.set(listener, keys);
    return () => keys.current!;
  }

  /**
   * A client's principal by its certificate; `null` if it has none that applies here.
   *
   * @throws {FrameError} If no mapping rule matches.
   */
  principalOf(
    { listenerName, certificate }: Pick<
      ServerConnection,
      "listenerName" | "certificate"
    >,
  ): string | null {
    const rule = this.#names.get(listenerName);
    if (rule === undefined || certificate === null) return null;
    const subject = subjectOf(certificate);
    const name = rule(subject);
    if (name !== null) return `User:${name}`;
    throw new FrameError(
      "no rule of ssl.principal.mapping.rules matches " +
        `${JSON.stringify(subject)}`,
    );
  }

  /** The current certificate and truststore of an open listener. */
  keysOf(name: string): TlsServer {
    return [...this.#keys].find(([each]) => each.name === name)![1].current!;
  }

  /**
   * Validates the current files against a proposed configuration.
   *
   * @throws {ConfigError} If a listener could not use them.
   */
  async check(texts: ReadonlyMap<string, string>): Promise<void> {
    for (const [listener, keys] of this.#keys) {
      await this.#load(listener, texts, keys.current);
    }
  }

  /** Call when the configuration or a file may have changed. */
  async refresh(): Promise<void> {
    for (const keys of this.#keys.values()) await keys.refresh();
  }

  close(): void {
    this.#stopLooking();
  }

  #lookAgain(): void {
    this.#stopLooking = this.#options.host.clock.after(RENEW_MS, () => {
      void this.refresh();
      this.#lookAgain();
    });
  }

  #configOf(listener: string): BrokerConfig {
    const { config, texts } = this.#options;
    return configOfListener(config(), texts(), listener);
  }

  async #load(
    listener: BrokerListener,
    texts: ReadonlyMap<string, string>,
    before: TlsServer | null,
  ): Promise<TlsServer> {
    const { host, config } = this.#options;
    const { name, securityProtocol } = listener;
    const own = configOfListener(config(), texts, name);
    // With SASL, client certificates apply only if the listener itself requests them.
    const asks = securityProtocol === "SSL" ||
      texts.has(`${listenerPrefix(name)}ssl.client.auth`);
    const clientAuth = own["ssl.client.auth"].toLowerCase();
    const after = await tlsServerOf(
      name,
      own,
      asks ? clientAuth as TlsServer["clientCertificate"] : "none",
      host,
    );
    if (before === null) return after;
    checkRenewal({
      before,
      after,
      config: own,
      nowMs: host.clock.wallMs(),
      keepsSubject: !own["ssl.allow.dn.changes"],
      keepsNames: !own["ssl.allow.san.changes"],
      isBetweenServers: listenerBetweenBrokers(own, [listener]) !== undefined,
    });
    return after;
  }
}
