// The schema registry's REST API on the SQL server's port.

import { API_ROUTES } from "../../schemas/registry/api_routes.ts";
import { LogRegistry } from "../../schemas/registry/log_registry.ts";
import { RegistryError } from "../../schemas/registry/registry_rules.ts";
import { callRoute } from "../../schemas/registry/registry_server.ts";
import { RequestError, type Route } from "./requests.ts";

export const REGISTRY_ROUTES: readonly Route[] = API_ROUTES.map((route) => [
  route[0],
  route[1],
  ({ engine: { world: { registry } }, exchange, user }, ...parts) => {
    if (!(registry instanceof LogRegistry)) {
      throw new RequestError(
        "this server uses the registry of --schema-registry; send the request there",
        40400,
      );
    }
    return callRoute({ route, parts }, registry, exchange, user).catch(
      (error) => {
        throw error instanceof RegistryError
          ? new RequestError(error.message, error.code)
          : error;
      },
    );
  },
]);
