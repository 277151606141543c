// The broker's schema registry, and the validation of produced records against it.

import type { BrokerFeature } from "../../api/feature.ts";
import { BrokerSchemas } from "./broker_schemas.ts";
import { admitSchemaRecords } from "./registry_access.ts";
import { SCHEMAS_TOPIC } from "../../../processing/schemas/registry/registry.ts";

export const validationFeature: BrokerFeature<BrokerSchemas> = {
  open: async ({ config, openTls, logger, onClose }) => {
    const schemas = new BrokerSchemas();
    onClose(() => schemas.close());
    await schemas.listen(config, openTls, logger);
    return schemas;
  },
  start: (served, schemas) => {
    schemas.serve(served);
    return {
      service: schemas,
      appendCheck: {
        name: "Schema validation",
        check: ({ topic }, { client }, records) => {
          if (topic !== SCHEMAS_TOPIC || client === null || records === null) {
            return;
          }
          admitSchemaRecords(served.broker, client, records);
        },
        review: {
          appliesTo: (config) =>
            config["confluent.value.schema.validation"] ||
            config["confluent.key.schema.validation"],
          run: (records) => schemas.validate(records),
        },
      },
    };
  },
};
