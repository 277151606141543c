// Lets `kq backup create` keep the cluster's side of a claim on a backup location.

import { KIB } from "../../../platform/base/units.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  alterBackupClaimsRequest,
  alterBackupClaimsResponse,
  describeBackupClaimsRequest,
  describeBackupClaimsResponse,
} from "../../../platform/wire/kafka/messages/store_claims.ts";
import { serve } from "../../api/context.ts";
import type { BrokerFeature } from "../../api/feature.ts";
import { ZnodeClaimRegistry } from "../../common/claim_registry.ts";
import { diskFingerprints } from "../../auth/broker_fingerprints.ts";

const RECORDS_MAX_BYTES = 256 * KIB;

const describeBackupClaims = serve(
  describeBackupClaimsRequest,
  describeBackupClaimsResponse,
  {
    versions: [0, 0],
    requires: [["Describe", "Cluster"]],
    handle: async (_, { broker }) => ({
      throttleTimeMs: 0,
      errorCode: 0,
      ...await broker.features.get(ZnodeClaimRegistry).read(),
      fingerprints: diskFingerprints(broker.host, broker.config),
    }),
    failure: ({ errorCode, errorMessage }) => ({
      throttleTimeMs: 0,
      errorCode,
      errorMessage,
      version: -1,
      records: [],
      fingerprints: [],
    }),
  },
);

const alterBackupClaims = serve(
  alterBackupClaimsRequest,
  alterBackupClaimsResponse,
  {
    versions: [0, 0],
    requires: [["Alter", "Cluster"]],
    handle: async (request, { broker }) => {
      if (JSON.stringify(request.records).length > RECORDS_MAX_BYTES) {
        throw new KafkaError("INVALID_REQUEST", "The claims are too large.");
      }
      const result = await broker.features.get(ZnodeClaimRegistry).write(
        request,
      );
      return {
        throttleTimeMs: 0,
        errorCode: 0,
        isWritten: result === "written",
      };
    },
    failure: ({ errorCode, errorMessage }) => ({
      throttleTimeMs: 0,
      errorCode,
      errorMessage,
      isWritten: false,
    }),
  },
);

export const backupClaimsFeature: BrokerFeature = {
  apis: [describeBackupClaims, alterBackupClaims],
  start: ({ session }) => ({
    service: new ZnodeClaimRegistry(session, "backup"),
  }),
};
