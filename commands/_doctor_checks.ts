// All checks of kq doctor, in the order of its report.

import type { Check } from "./_doctor_check.ts";
import { configChecks } from "./_doctor_config.ts";
import { coordinatorChecks } from "./_doctor_coordinators.ts";
import { diskCheck } from "./_doctor_disks.ts";
import { machineChecks } from "./_doctor_machines.ts";
import { networkChecks } from "./_doctor_network.ts";
import { readerChecks } from "./_doctor_readers.ts";
import { securityChecks } from "./_doctor_security.ts";
import { topicChecks } from "./_doctor_topics.ts";

export const CHECKS: readonly Check[] = [
  ...networkChecks,
  ...securityChecks,
  ...topicChecks,
  diskCheck,
  ...machineChecks,
  ...readerChecks,
  ...configChecks,
  ...coordinatorChecks,
];
