// Verifies the tickets of a listener's clients, which needs no KDC. The keytab is read for
// each ticket, so it can be replaced while the broker runs.

import { Serial } from "../../base/serial.ts";
import { ConfigError } from "../../config/config_error.ts";
import type { ClientHost } from "../../host/host.ts";
import { KerberosError } from "../../host/kerberos.ts";
import { SaslError, type SaslServer } from "../sasl/mechanism.ts";
import { CLOCK_SKEW } from "./client_errors.ts";
import {
  type KerberosCredentials,
  type KerberosEnvironment,
  newestKey,
  openEnvironment,
} from "./environment.ts";
import { type AcceptedTicket, GssapiServer } from "./gssapi.ts";
import { jaasCredentials } from "./login.ts";
import { RULES_KEY, type ShortNamer, shortNamer } from "./name_rules.ts";

/** Further clients are disconnected, and retry. */
const WAITING_MAX = 512;

/** An environment whose keytab has the broker's principal. */
interface Service extends KerberosEnvironment {
  readonly keytab: string;
  readonly principal: string;
}

export class Acceptor {
  readonly #host: ClientHost;
  readonly #key: string;
  readonly #credentials: KerberosCredentials;
  readonly #shortName: ShortNamer;
  /** Unauthenticated clients must not occupy the runtime's threads, which also run fsync. */
  readonly #queue = new Serial();
  #service: Service | null = null;

  /**
   * @param key The JAAS setting, for errors.
   * @throws {ConfigError} If the JAAS options name no keytab, or a rule is invalid.
   */
  constructor(
    host: ClientHost,
    options: ReadonlyMap<string, string>,
    key: string,
    rules: readonly string[],
  ) {
    if (
      options.get("useKeyTab")?.toLowerCase() !== "true" ||
      !options.get("principal")
    ) {
      throw new ConfigError(
        `${key}: expected useKeyTab=true keyTab="…" principal="SERVICE/HOST@REALM", because a broker verifies tickets with its keytab`,
        { key },
      );
    }
    this.#host = host;
    this.#key = key;
    this.#credentials = jaasCredentials(options, key);
    this.#shortName = shortNamer(rules);
  }

  begin(): SaslServer {
    const server: GssapiServer = new GssapiServer((token) => {
      if (this.#queue.waitingCount >= WAITING_MAX) {
        throw new Error(
          `${WAITING_MAX} Kerberos tickets already wait for verification`,
        );
      }
      return this.#queue.run(() => {
        server.checkOpen();
        return this.#accept(token);
      });
    });
    return server;
  }

  /** @throws {ConfigError} If the library, krb5.conf or the broker's key is missing. */
  async open(): Promise<Service> {
    try {
      const environment = await openEnvironment(this.#host, this.#credentials);
      const keytab = environment.keytab!;
      return {
        ...environment,
        keytab,
        principal: newestKey(environment, keytab).principal,
      };
    } catch (error) {
      throw this.#asConfigError(error);
    }
  }

  async #accept(token: Uint8Array): Promise<AcceptedTicket> {
    const service = this.#service ??= await this.open();
    const { kerberos, keytab, principal, defaultRealm } = service;
    const context = await kerberos.accept(keytab, principal, token).catch(
      (error) => {
        throw error instanceof KerberosError
          ? this.#explain(error, service)
          : error;
      },
    );
    const user = this.#shortName(context.client, defaultRealm);
    if (user !== null) return { context, user };
    context.close();
    const reason = `no rule in ${RULES_KEY} maps ${
      JSON.stringify(context.client)
    } to a user`;
    throw new SaslError(
      `${reason}; DEFAULT applies only to the default_realm of ${service.configPath} (${
        defaultRealm ?? "not set"
      })`,
      reason,
    );
  }

  /** Returns a `SaslError` only if the client should not retry. */
  #explain(error: KerberosError, service: Service): unknown {
    const { keytab, principal } = service;
    let version: number;
    try {
      ({ version } = newestKey(service, keytab));
    } catch (error) {
      return this.#asConfigError(error);
    }
    switch (error.kind) {
      case "wrongKey": {
        const remedy =
          "replace the broker's keytab if it is outdated, or else run kinit again on the client";
        return new SaslError(
          `the keytab ${keytab} has no key for this ticket (its newest for ${principal} is version ${version}): ${remedy}`,
          `the broker has no key for this ticket: ${remedy}`,
        );
      }
      case "wrongService":
        return new SaslError(
          `the ticket is not for ${principal}: check the client's sasl.kerberos.service.name, and the host name that it connects to`,
        );
      case "clockSkew":
        return new SaslError(CLOCK_SKEW);
      case "expired":
        return new SaslError(
          "the ticket has expired by the broker's clock: run kinit, and check the clocks",
        );
      case "file":
        return new Error(
          `cannot use the Kerberos replay cache (${error.message}): set KRB5RCACHEDIR to a writable directory`,
        );
      default:
        return error;
    }
  }

  #asConfigError(error: unknown): unknown {
    const key = this.#key;
    return error instanceof SaslError
      ? new ConfigError(`${key}: ${error.message}`, { key })
      : error;
  }
}
