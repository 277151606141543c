// The server's routes: a table from method and path to handler.
//
// Source: ksqlDB's reference, "REST API".

import type { HttpExchange } from "../../../platform/host/http.ts";
import { bodyUntil } from "../../../platform/http/body_text.ts";
import type { SqlCluster } from "../cluster/cluster.ts";
import type { Engine } from "./engine.ts";
import { handleInserts } from "./inserts.ts";
import type { Logins } from "./authentication.ts";
import { closePush, handleQuery, handleSocket } from "./queries.ts";
import { REGISTRY_ROUTES } from "./registry_routes.ts";
import {
  type Call,
  readBody,
  RequestError,
  requestError,
  type Route,
  sendJson,
  type ServerFacts,
} from "./requests.ts";
import { handleStatements, terminateAll } from "./statements.ts";
import { STATUS_ROUTES } from "./status_routes.ts";
import { type Site, siteViolation } from "../../../platform/http/site_guard.ts";

export const ROUTES: readonly Route[] = [
  ["POST", /^\/ksql$/, handleStatements],
  ["POST", /^\/ksql\/terminate$/, terminateAll],
  ["POST", /^\/(query|query-stream)$/, handleQuery],
  ["WS", /^\/ws\/query$/, handleSocket],
  ["POST", /^\/inserts-stream$/, handleInserts],
  ["POST", /^\/close-query$/, async (call) => {
    await closePush(call, String((await readBody(call.exchange)).queryId));
    return {};
  }],
  ...STATUS_ROUTES,
  ...REGISTRY_ROUTES,
];

/** For probes, which do not authenticate. */
const OPEN_PATH = "/healthcheck";

export class Routes {
  readonly #shared: Pick<Call, "engine" | "facts" | "pushes">;
  readonly #logins: Logins | null;

  /** @param logins Without them, every client has the server's permissions. */
  constructor(
    engine: Engine,
    facts: ServerFacts,
    logins: Logins | null = null,
    private readonly site: Site = {
      host: "localhost",
      names: [],
      usesTls: false,
    },
  ) {
    this.#shared = { engine, facts, pushes: new Map() };
    this.#logins = logins;
  }

  async respond(exchange: HttpExchange): Promise<void> {
    const as = (user: SqlCluster, revoked: AbortSignal) =>
      route({
        ...this.#shared,
        exchange: { ...exchange, body: bodyUntil(exchange.body, revoked) },
        user,
        revoked,
      });
    try {
      const violation = siteViolation(exchange, this.site);
      if (violation !== null) throw new RequestError(violation, 40300);
      if (this.#logins === null || exchange.path === OPEN_PATH) {
        await as(
          this.#shared.engine.world.cluster,
          new AbortController().signal,
        );
      } else {
        await this.#logins.as(
          exchange.header("authorization"),
          (user, _name, revoked) => as(user, revoked),
        );
      }
    } catch (error) {
      const { code, entity } = requestError(error);
      const status = Math.floor(code / 100);
      await sendJson(
        exchange,
        status,
        entity,
        status === 401 ? { "www-authenticate": 'Basic realm="kq"' } : {},
      );
    }
  }
}

async function route(call: Call): Promise<void> {
  const { exchange } = call;
  const path = exchange.path.replace(/(.)\/$/, "$1");
  const routes = ROUTES.filter(([, pattern]) => pattern.test(path));
  const found = routes.find(([method]) => method === exchange.method);
  if (found === undefined) {
    throw new RequestError(
      `there is no ${exchange.method} ${path}`,
      routes.length === 0 ? 40400 : 40500,
    );
  }
  const [, pattern, respond] = found;
  const json = await respond(
    call,
    ...pattern.exec(path)!.slice(1).map(decodeURIComponent),
  );
  if (json !== undefined) await sendJson(exchange, 200, json);
}
