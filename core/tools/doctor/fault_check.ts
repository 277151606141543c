// The check of kq doctor for brokers that allow fault injection.

import { type Check, type Findings, ofEach } from "./check.ts";

const SETTING = "fault.injection.enable";

export const faultCheck: Check = {
  name: "fault-injection",
  ofFile: ({ path, config }) => findings(path, config[SETTING]),
  ofCluster: (cluster) =>
    ofEach(
      cluster.brokers,
      async ({ id }) =>
        findings(
          `broker ${id}`,
          (await cluster.brokerTexts(id)).get(SETTING) === "true",
        ),
    ),
};

function findings(subject: string, isEnabled: boolean): Findings {
  return !isEnabled ? [] : [{
    what: `${subject}: fault injection is enabled`,
    why: "clients that may alter the cluster can make any request fail",
    mend: `outside tests, restart without --faults and ${SETTING}`,
  }];
}
