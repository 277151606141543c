// Authorization on a broker's HTTP port, by listener type:
//
//              local        https                             open
//   /metrics   anyone       Describe on the cluster (*)       anyone
//   /jolokia   anyone       Describe on the cluster           denied
//   console    as a client  as a client, after a login        denied
//
// (*) Open to all clients with http.metrics.open.

import type { HttpListener } from "../../platform/config/broker/http_listeners.ts";
import { HttpUsers, loginNeeded, type LoginWay } from "../auth/http_users.ts";
import type { BrokerEndpoint } from "../../replication/metadata/cluster_image.ts";
import {
  type HttpReply,
  HttpStatusError,
} from "../../platform/http/http_reply.ts";
import type { HttpRequest } from "../../platform/http/http_request.ts";
import type { HttpRoute } from "../../platform/http/http_server.ts";
import { isOwnHost } from "../../platform/http/site_guard.ts";
import { CLUSTER_NAME } from "../../platform/security/acl/rule.ts";
import { Authorizer } from "../auth/authorizer.ts";
import { metricsRoutes } from "./metrics_routes.ts";
import type { Served } from "../api/feature.ts";
import { hostOf } from "../../platform/base/peer_host.ts";

/** The paths that are served without a feature. */
export const METRICS_PATHS: readonly RegExp[] = [
  /^\/metrics$/,
  /^\/jolokia(\/|$)/,
];

export class GuardedRoutes {
  readonly #served: Served;
  readonly #users: HttpUsers;
  readonly #metrics: HttpRoute;

  constructor(served: Served) {
    this.#served = served;
    this.#metrics = metricsRoutes(served);
    this.#users = httpUsersOf(served);
  }

  async respond(
    request: HttpRequest,
    listener: HttpListener,
  ): Promise<HttpReply> {
    const { config } = this.#served.broker;
    const isScrape = request.path === "/metrics";
    if (isScrape && config["http.metrics.open"]) {
      return await this.#metrics(request);
    }
    if (listener.kind === "open") {
      throw new HttpStatusError(
        403,
        "Without TLS only /metrics, /livez and /readyz are served to other " +
          "machines: add https://HOST:PORT to http.listeners.",
      );
    }
    this.#expectOwnHost(request, listener);
    const needsLogin = listener.kind === "https";
    if (METRICS_PATHS.some((path) => path.test(request.path))) {
      if (needsLogin) await this.#expectDescriber(request);
      return await this.#metrics(request);
    }
    const { features } = this.#served.broker;
    const response = features.route(request, this.#users, needsLogin);
    if (response === null) {
      throw new HttpStatusError(
        404,
        "Available paths: /metrics, /jolokia, /livez and /readyz; " +
          "http.console is off.",
      );
    }
    return await response;
  }

  #expectOwnHost(request: HttpRequest, listener: HttpListener): void {
    const names = [
      ...[listener, ...advertised(this.#served)].map(({ host }) => host),
      ...this.#served.broker.config["http.host.names"],
    ];
    if (isOwnHost(request.headers.get("host") ?? null, names)) return;
    throw new HttpStatusError(
      403,
      "The request's Host is not a name of this broker: use its address, or " +
        "add the name to http.host.names.",
    );
  }

  async #expectDescriber(request: HttpRequest): Promise<void> {
    const user = await this.#users.of(request);
    if (user === null) throw loginNeeded(request);
    const principal = `User:${user.name}`;
    const peerHost = hostOf(request.peer);
    const authorizer = new Authorizer(this.#served.broker, {
      principal,
      peerHost,
    });
    if (authorizer.may("Describe", "Cluster", CLUSTER_NAME)) return;
    throw new HttpStatusError(
      403,
      "Metrics require the Describe permission on the cluster: kq acl add " +
        "USER describe --cluster",
    );
  }
}

/** Authenticates HTTP requests as users of the broker's listeners. */
export function httpUsersOf(served: Served): HttpUsers {
  const { broker, logins } = served;
  return new HttpUsers({
    host: broker.host,
    ways: loginWays(served),
    failureDelayMs: () =>
      broker.config["connection.failed.authentication.delay.ms"],
    usersVersion: () => logins.usersVersion,
    logger: broker.logger,
  });
}

export function advertised(
  { broker: { cluster }, endpoints }: Served,
): readonly BrokerEndpoint[] {
  return cluster.image.brokers.get(cluster.brokerId)?.endpoints ?? endpoints;
}

/**
 * TLS listeners come first, because the console forwards passwords through them.
 * Unsecured tokens are left out: an HTTP port may be reachable by clients that cannot
 * reach their listener.
 */
function loginWays(served: Served): LoginWay[] {
  const rank = ({ securityProtocol }: BrokerEndpoint) =>
    securityProtocol.endsWith("SSL") ? 0 : 1;
  return advertised(served).toSorted((a, b) => rank(a) - rank(b)).flatMap(
    ({ listener }) => {
      const rules = served.logins.rulesAt(listener);
      return rules?.mechanisms.filter((mechanism) =>
        !served.logins.isUnsecured(listener, mechanism)
      ).map((mechanism) => ({
        listener,
        mechanism,
        begin: () => rules.begin(mechanism),
      })) ?? [];
    },
  );
}
