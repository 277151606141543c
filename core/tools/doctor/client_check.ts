// kq doctor names the clients that strain a broker.

import {
  describeStrain,
  rejectsClients,
  strainsOf,
} from "../brokers/connections.ts";
import { type Check, ofEach } from "./check.ts";

export const clientCheck: Check = {
  name: "clients",
  isAdvisory: true,
  ofCluster: ({ admin, brokers }) =>
    ofEach(
      brokers,
      async ({ id }) =>
        (await strainsOf(admin.cluster, id)).map((strain) => {
          const what = describeStrain(id, strain);
          return rejectsClients(strain)
            ? {
              what,
              why: "the broker rejects connections beyond that limit",
              mend: strain.remedy,
            }
            : { note: `${what}: ${strain.remedy}` };
        }),
    ),
};
