// The REST server inside a broker, on `rest.listeners`. Its code is loaded only if that is set.

import {
  allowedOrigins,
  restListeners,
} from "../../../platform/config/broker/rest_listeners.ts";
import { ConfigError } from "../../../platform/config/config_error.ts";
import { HostError } from "../../../platform/host/host.ts";
import { HttpStatusError } from "../../../platform/http/http_reply.ts";
import type { BrokerFeature, FeatureSetup, Served } from "../../api/feature.ts";
import type { BrokerCallers } from "./broker_callers.ts";
import type { RestOptions, RestService } from "./contract.ts";

export interface RestFeatureOptions {
  /** The server is built on the tools' code, so the program supplies it. */
  readonly createRestServer?: (options: RestOptions) => Promise<RestService>;
}

export class BrokerRest {
  /** Such as `http://127.0.0.1:8082`. */
  readonly urls: string[] = [];
  server: RestService | null = null;
  #callers: BrokerCallers | null = null;
  #callersOf: ((served: Served) => BrokerCallers) | null = null;

  /** Binds the ports. Requests fail with 503 until `serve` is called. */
  async listen(
    { host, config, budgets, logger, openTls, onClose }: FeatureSetup,
    { createRestServer }: RestFeatureOptions,
  ): Promise<void> {
    const listeners = restListeners(config, logger);
    if (listeners.length === 0) return;
    if (createRestServer === undefined) {
      const key = "rest.listeners";
      throw new ConfigError(`${key}: this program has no REST server`, { key });
    }
    const { BrokerCallers } = await import("./broker_callers.ts");
    this.#callersOf = (served) => new BrokerCallers(served);
    const server = this.server = await createRestServer({
      host,
      logger,
      memoryBytes: budgets.restBytes,
      origins: allowedOrigins(config["rest.allowed.origins"]),
      hostNames: () => this.#callers?.hostNames() ?? config["http.host.names"],
      authenticate: async (exchange, serve) =>
        await serve(await this.#started().authenticate(exchange)),
      registry: () => this.#started().registry(),
    });
    onClose(() => void server.close());
    for (const listener of listeners) {
      const tls = listener.kind !== "https" ? null : await openTls({
        ...listener,
        name: "REST",
        securityProtocol: "SASL_SSL",
        advertised: null,
      });
      this.urls.push(await server.listen(listener, tls).catch(explainPort));
    }
  }

  serve(served: Served): void {
    this.#callers = this.#callersOf?.(served) ?? null;
  }

  #started(): BrokerCallers {
    if (this.#callers !== null) return this.#callers;
    throw new HttpStatusError(503, "the broker is starting; retry later");
  }
}

function explainPort(cause: unknown): never {
  if (!(cause instanceof HostError)) throw cause;
  const message = `${cause.message}: change rest.listeners or --rest-port`;
  throw new HostError("other", message, { cause });
}

export function restFeature(
  options: RestFeatureOptions,
): BrokerFeature<BrokerRest> {
  return {
    open: async (setup) => {
      const rest = new BrokerRest();
      await rest.listen(setup, options);
      return rest;
    },
    start: (served, rest) => {
      rest.serve(served);
      return {
        service: rest,
        mbeans: () => rest.server?.mbeans() ?? [],
        drain: async () => await rest.server?.drain(),
      };
    },
  };
}
