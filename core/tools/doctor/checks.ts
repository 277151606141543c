// All checks of kq doctor, in the order of its report.

import { adoptionCheck } from "./adoption_check.ts";
import type { Check } from "./check.ts";
import { configChecks } from "./config_checks.ts";
import { coordinatorChecks } from "./coordinator_checks.ts";
import { cpuCheck } from "./cpu_check.ts";
import { dataChecks } from "./data_checks.ts";
import { diskCheck } from "./disk_checks.ts";
import { faultCheck } from "./fault_check.ts";
import { folderCheck } from "./folder_check.ts";
import { fsyncCheck } from "./fsync_check.ts";
import { machineChecks } from "./machine_checks.ts";
import { networkChecks } from "./network_checks.ts";
import { readerChecks } from "./consumer_checks.ts";
import { redundancyChecks } from "./redundancy_checks.ts";
import { securityChecks } from "./security_checks.ts";
import { tieredCheck } from "./tiered_check.ts";
import { upgradeCheck } from "./upgrade_check.ts";
import { voterCheck } from "./voter_check.ts";
import { topicChecks } from "./topic_checks.ts";
import { retentionCheck } from "./retention_check.ts";
import { schemasCheck } from "./schemas_check.ts";
import { aclChecks } from "./acl_check.ts";
import { restoreCheck } from "./restore_check.ts";
import { producerCheck } from "./producer_check.ts";
import { throttleCheck } from "./throttle_check.ts";
import { clientCheck } from "./client_check.ts";
import { idleBrokersCheck } from "./broker_check.ts";
import { eventChecks } from "./event_checks.ts";

export const CHECKS: readonly Check[] = [
  ...networkChecks,
  faultCheck,
  ...securityChecks,
  ...aclChecks,
  folderCheck,
  ...topicChecks,
  throttleCheck,
  ...redundancyChecks,
  ...dataChecks,
  adoptionCheck,
  schemasCheck,
  diskCheck,
  retentionCheck,
  tieredCheck,
  restoreCheck,
  producerCheck,
  clientCheck,
  ...machineChecks,
  fsyncCheck,
  cpuCheck,
  ...readerChecks,
  ...configChecks,
  upgradeCheck,
  ...coordinatorChecks,
  voterCheck,
  idleBrokersCheck,
  ...eventChecks,
];
