// The table of built-in features. `api/feature.ts` describes what one can declare.

import type { ServedApi } from "../api/context.ts";
import type { BrokerFeature } from "../api/feature.ts";
import { apiTable } from "../handlers/apis.ts";
import {
  consoleFeature,
  type ConsoleFeatureOptions,
} from "./console/feature.ts";
import { faultsFeature, type FaultsOptions } from "./faults/feature.ts";
import { mirrorTopicsFeature } from "./mirror_topics/feature.ts";
import { replicaChecksFeature } from "./replica_checks/feature.ts";
import { restFeature, type RestFeatureOptions } from "./rest/feature.ts";
import { selfRepairFeature } from "./self_repair/feature.ts";
import { tieredFeature, type TieredOptions } from "./tiered/feature.ts";
import { trashFeature } from "./trash/feature.ts";
import { validationFeature } from "./validation/feature.ts";
import { auditFeature } from "./audit/feature.ts";
import { backupClaimsFeature } from "./backup_claims/feature.ts";
import { lossesFeature } from "./losses/feature.ts";
import { erasureFeature } from "./erasure/feature.ts";
import { eventsFeature } from "./events/feature.ts";
import { groupProgressFeature } from "./group_progress/feature.ts";

export interface FeatureOptions
  extends
    ConsoleFeatureOptions,
    FaultsOptions,
    RestFeatureOptions,
    TieredOptions {}

/** They start in this order, which is also the order of their append checks. */
export function builtInFeatures(options: FeatureOptions = {}): BrokerFeature[] {
  return [
    trashFeature,
    mirrorTopicsFeature,
    validationFeature,
    tieredFeature(options),
    replicaChecksFeature,
    erasureFeature,
    lossesFeature,
    selfRepairFeature,
    backupClaimsFeature,
    eventsFeature,
    groupProgressFeature,
    consoleFeature(options),
    restFeature(options),
    faultsFeature(options),
    // Last, so that it sees what an injected fault has made of a request.
    auditFeature,
  ];
}

/** Every API of a broker with the built-in features. */
export const servedApis: readonly ServedApi[] = apiTable(builtInFeatures());
