// The broker's listeners, as the console's commands connect to them.

import { configOfListener } from "../../../platform/config/broker/listener_keys.ts";
import { joinHostPort } from "../../../platform/host/node/connection.ts";
import type { Served } from "../../api/feature.ts";
import { advertised } from "../../monitor/guarded_routes.ts";
import type { WayIn } from "./way_in.ts";

export function waysIn(served: Served): WayIn[] {
  return advertised(served).map((
    { listener, securityProtocol, host, port },
  ) => ({
    listener,
    securityProtocol,
    address: joinHostPort(host, port),
    config: configOfListener(served.broker.config, served.texts, listener),
  }));
}
