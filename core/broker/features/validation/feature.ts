// The broker's schema registry, and the validation of produced records against it.

import type { BrokerFeature } from "../../api/feature.ts";
import { BrokerSchemas } from "./broker_schemas.ts";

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
