// kq doctor names the clients that strain a broker.

import { MINUTE_MS } from "../../platform/base/units.ts";
import { describeStrain, strainsOf } from "../brokers/connections.ts";
import { type Check, ofEach } from "./check.ts";

export const clientCheck: Check = {
  name: "clients",
  ofCluster: ({ admin, brokers }) =>
    ofEach(
      brokers,
      async ({ id }) =>
        (await strainsOf(admin.cluster, id)).map((strain) => {
          const what = describeStrain(id, strain);
          // With every other strain, the broker still serves all clients.
          return strain.resource === "connections" && strain.ageMs < MINUTE_MS
            ? {
              what,
              why: "the broker rejects new clients",
              mend: strain.remedy,
            }
            : { note: `${what}: ${strain.remedy}` };
        }),
    ),
};
