// A server's diagnostics over HTTP: `/commands` lists them, `/commands/NAME` is one as
// JSON. It serves the routes of `monitor_routes.ts` as well.
//
// Source: ZooKeeper documentation, "The AdminServer".

import { type Trace, WARN } from "../../platform/base/trace.ts";
import type { Address } from "../../platform/host/host.ts";
import {
  type HttpAnswer,
  plainAnswer,
} from "../../platform/http/http_answer.ts";
import { expectMethod } from "../../platform/http/http_request.ts";
import {
  type HttpRoute,
  type HttpServer,
  startHttpServer,
} from "../../platform/http/http_server.ts";
import { httpHostNames, type ServerView } from "./server_view.ts";

const MONITOR_PATHS = /^\/(metrics|livez|readyz|jolokia(\/.*)?)$/;

/** @throws {HostError} `inUse`, `permission`, `unresolved` of the address. */
export function startAdminServer(
  view: ServerView,
  address: Address,
  trace: Trace,
): Promise<HttpServer> {
  let monitor: HttpRoute | undefined;
  const route: HttpRoute = async (request) => {
    if (MONITOR_PATHS.test(request.path)) {
      const { monitorRoutes } = await import("./monitor_routes.ts");
      return (monitor ??= monitorRoutes(view))(request);
    }
    expectMethod(request, "GET");
    return answer(view, request.path);
  };
  return startHttpServer(view.host, address, route, {
    hostNames: () => httpHostNames(view),
    onFault: (error) => trace(`HTTP: ${error}`, WARN),
  });
}

async function answer(view: ServerView, path: string): Promise<HttpAnswer> {
  const root = view.config["admin.commandURL"];
  const { adminCommands, runAdminCommand } = await import(
    "./admin_commands.ts"
  );
  if (path === root || path === `${root}/`) {
    return list(root, adminCommands.map(({ names: [name] }) => name));
  }
  if (!path.startsWith(`${root}/`)) {
    return plainAnswer(404, `Nothing is here; the commands are under ${root}.`);
  }
  const { adminJson } = await import("./admin_json.ts");
  const fields = runAdminCommand(view, path.slice(root.length + 1));
  return { status: 200, type: "application/json", body: adminJson(fields) };
}

function list(root: string, names: readonly string[]): HttpAnswer {
  const links = names.map((name) =>
    `<a href="${root}/${name}">${name}</a>\n<br/>\n`
  );
  return {
    status: 200,
    type: "text/html;charset=utf-8",
    body: links.join(""),
  };
}
