// The web console on a broker's HTTP port. Its code is loaded at the first request.

import { HttpStatusError } from "../../../platform/http/http_reply.ts";
import type { BrokerFeature } from "../../api/feature.ts";
import type { ConsoleProgram, ConsoleRoutes } from "./console_routes.ts";

export interface ConsoleFeatureOptions {
  /** Without it there is no console. */
  readonly forConsole?: ConsoleProgram;
}

export function consoleFeature(
  { forConsole }: ConsoleFeatureOptions,
): BrokerFeature {
  return {
    start: (served) => {
      const { config, host: { clock }, brokerId, logger } = served.broker;
      const mode = config["http.console"];
      if (mode === "off" || forConsole === undefined) return {};
      let routes: ConsoleRoutes | undefined;
      let isStopped = false;
      return {
        route: async (request, users, needsLogin) => {
          const { ConsoleRoutes } = await import("./console_routes.ts");
          const { waysIn } = await import("./broker_listeners.ts");
          if (isStopped) {
            throw new HttpStatusError(503, "The broker is stopping.");
          }
          routes ??= new ConsoleRoutes({
            ...forConsole,
            clock,
            brokerId,
            mayWrite: mode === "write",
            users,
            waysIn: () => waysIn(served),
            logger,
          });
          return await routes.respond(request, needsLogin);
        },
        stop: () => {
          isStopped = true;
          routes?.close();
        },
      };
    },
  };
}
