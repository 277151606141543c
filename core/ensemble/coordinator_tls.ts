// TLS for a coordinator server: its client ports and its links to the other servers.

import { ConfigError } from "../platform/config/config_error.ts";
import type { CoordinatorConfig } from "../platform/config/coordinator/coordinator_config.ts";
import type { Host } from "../platform/host/host.ts";
import type { TlsListening, TlsServer } from "../platform/host/tls/tls.ts";
import {
  certificateLine,
  checkRenewal,
  keyRemarks,
} from "../platform/security/tls/own_certificate.ts";
import { RENEW_MS, Renewed } from "../platform/security/tls/renewed.ts";
import {
  securedNet,
  tlsListening,
} from "../platform/security/tls/secured_net.ts";
import { tlsServerOf } from "../platform/security/tls/server_tls.ts";
import { withNamesOf } from "../platform/security/tls/ssl_names.ts";
import { sourceOf } from "../platform/security/tls/ssl_source.ts";
import { ensembleSsl } from "../platform/security/tls/zookeeper_ssl.ts";
import { type Logger, WARN } from "../platform/base/logger.ts";

export interface CoordinatorTlsOptions {
  readonly host: Host;
  readonly config: CoordinatorConfig;
  readonly logger: Logger;
}

const CLIENT_AUTH: Readonly<Record<string, TlsServer["clientCertificate"]>> = {
  need: "required",
  want: "requested",
  none: "none",
};

/** Holds a coordinator's TLS configuration for client and quorum connections. */
export class CoordinatorTls {
  readonly #options: CoordinatorTlsOptions;
  readonly #closes: (() => void)[] = [];

  constructor(options: CoordinatorTlsOptions) {
    this.#options = options;
  }

  /**
   * The TLS options of a client port.
   *
   * @throws {ConfigError} If there are no usable private keys.
   */
  async forClients(allowsPlain: boolean): Promise<TlsListening> {
    const server = await this.#server("ssl");
    const { logger } = this.#options;
    return tlsListening({ server, allowsPlain, logger });
  }

  /**
   * The host through which the servers of the ensemble connect to each other.
   *
   * @param hosts The host names of the ensemble's servers.
   * @throws {ConfigError} If there are no usable private keys.
   */
  async betweenServers(hosts: () => readonly string[]): Promise<Host> {
    const { host, config, logger } = this.#options;
    const { sslQuorum, portUnification } = config;
    if (!sslQuorum && !portUnification) return host;
    const server = await this.#server("ssl.quorum");
    const checksHost = config["ssl.quorum.hostnameVerification"];
    const net = securedNet(
      host.net,
      sslQuorum ? () => Promise.resolve({ ...server(), checksHost }) : null,
      {
        server,
        allowsPlain: portUnification,
        logger,
        clientHosts: checksHost ? hosts : undefined,
      },
    );
    return { ...host, net };
  }

  close(): void {
    for (const close of this.#closes.splice(0)) close();
  }

  async #server(prefix: "ssl" | "ssl.quorum"): Promise<() => TlsServer> {
    const { host, config, logger } = this.#options;
    const ssl = () => ensembleSsl(config, prefix, host);
    const asks = CLIENT_AUTH[config[`${prefix}.clientAuth`].toLowerCase()];
    const keys = new Renewed<TlsServer>({
      clock: host.clock,
      source: () => sourceOf(ssl(), host),
      load: async (before) => {
        const config = ssl();
        const after = await withNamesOf(
          `ensemble ${prefix}`,
          () => tlsServerOf("of the coordinator", config, asks, host),
        );
        const nowMs = host.clock.wallMs();
        if (before !== null) checkRenewal({ before, after, config, nowMs });
        for (const remark of keyRemarks(after, config, host)) {
          logger(remark, WARN);
        }
        return after;
      },
      renewed: (server) =>
        logger(
          `New connections use the reloaded certificate (${prefix}) of ` +
            `${certificateLine(server)}`,
        ),
      kept: (error) =>
        logger(
          "Keeps its current certificate, because the new one cannot be " +
            "used: " +
            `${error instanceof ConfigError ? error.message : String(error)}`,
          WARN,
        ),
    });
    await keys.refresh();
    const look = () => {
      const stop = host.clock.after(RENEW_MS, () => {
        void keys.refresh();
        look();
      });
      this.#closes[index] = stop;
    };
    const index = this.#closes.length;
    look();
    return () => keys.current!;
  }
}
