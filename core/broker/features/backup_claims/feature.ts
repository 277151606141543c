// Lets `kq backup create` keep the cluster's side of a claim on a backup location, and report
// that a scheduled backup has finished.

import { KIB } from "../../../platform/base/units.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  alterBackupClaimsRequest,
  alterBackupClaimsResponse,
  describeBackupClaimsRequest,
  describeBackupClaimsResponse,
} from "../../../platform/wire/kafka/messages/store_claims.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import type { BrokerFeature } from "../../api/feature.ts";
import {
  reportBackupRequest,
  reportBackupResponse,
} from "../../../platform/wire/kafka/messages/backup.ts";
import { BackupSchedule } from "./backup_schedule.ts";
import { PeerEnrollment } from "./peer_enrollment.ts";
import { ZnodeClaimRegistry } from "../../common/claim_registry.ts";
import { diskFingerprints } from "../../auth/broker_fingerprints.ts";

const RECORDS_MAX_BYTES = 256 * KIB;

export class BackupClaims {
  constructor(
    readonly registry: ZnodeClaimRegistry,
    readonly enrollment: PeerEnrollment,
    readonly schedule: BackupSchedule,
  ) {}
}

const describeBackupClaims = serve(
  describeBackupClaimsRequest,
  describeBackupClaimsResponse,
  {
    versions: [0, 0],
    requires: [["Describe", "Cluster"]],
    handle: async (_, { broker }: HandlerContext<"features">) => {
      const { registry, enrollment } = broker.features.get(BackupClaims);
      enrollment.start();
      return {
        throttleTimeMs: 0,
        errorCode: 0,
        ...await registry.read(),
        fingerprints: diskFingerprints(broker.host, broker.config),
      };
    },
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
    handle: async (request, { broker }: HandlerContext<"features">) => {
      if (JSON.stringify(request.records).length > RECORDS_MAX_BYTES) {
        throw new KafkaError("INVALID_REQUEST", "The claims are too large.");
      }
      const result = await broker.features.get(BackupClaims).registry.write(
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

const reportBackup = serve(reportBackupRequest, reportBackupResponse, {
  versions: [0, 0],
  requires: [["Alter", "Cluster"]],
  handle: async ({ alertAfterMs }, { broker }: HandlerContext<"features">) => {
    await broker.features.get(BackupClaims).schedule.report(alertAfterMs);
    return { throttleTimeMs: 0, errorCode: 0 };
  },
  failure: (failure) => ({ throttleTimeMs: 0, ...failure }),
});

export const backupClaimsFeature: BrokerFeature = {
  apis: [describeBackupClaims, alterBackupClaims, reportBackup],
  start: ({ broker, session, peers, loggerOf }) => {
    const registry = new ZnodeClaimRegistry(session, "backup");
    const enrollment = new PeerEnrollment({
      clock: broker.host.clock,
      registry,
      peers,
      brokers: () => broker.cluster.image.brokers,
      ownFingerprints: () => diskFingerprints(broker.host, broker.config),
      logger: loggerOf("logs"),
    });
    const schedule = new BackupSchedule(broker.host.clock, session);
    return {
      service: new BackupClaims(registry, enrollment, schedule),
      mbeans: () => schedule.mbeans(),
      stop: () => enrollment.stop(),
    };
  },
};
