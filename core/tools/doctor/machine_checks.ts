// kq doctor checks for clocks and limits.

import { openFilesLimit } from "../../platform/host/open_files_limit.ts";
import { type Check, type Findings, ofEach } from "./check.ts";
import { type ExaminedCluster, NotAvailableError } from "./examined_cluster.ts";

const APART_MS = 1000;
const FILES_MIN = 10_000;
const FILES_SHARE = 0.8;

const SYSTEM = "java.lang:type=OperatingSystem";

export const machineChecks: readonly Check[] = [{
  name: "clocks",
  ofCluster: clocksApart,
}, {
  name: "open-files",
  ofCluster: (cluster) =>
    ofEach(cluster.brokers, async ({ id }) =>
      fewFiles(
        `broker ${id}`,
        await cluster.measure(id, SYSTEM, "MaxFileDescriptorCount"),
        await cluster.measure(id, SYSTEM, "OpenFileDescriptorCount"),
      )),
  ofFile: ({ host }) => {
    const limit = openFilesLimit(host.disk);
    if (limit === null) {
      throw new NotAvailableError("this system does not report it");
    }
    return fewFiles("a broker started from this shell", limit, 0);
  },
}];

/** The clock was read between request and response, so only skew beyond that time counts. */
async function clocksApart(cluster: ExaminedCluster): Promise<Findings> {
  const { clock } = cluster.host;
  const leads = [{ who: "this machine", leastMs: 0, mostMs: 0 }];
  const unknown = await ofEach(cluster.brokers, async ({ id }) => {
    const lead = { who: `broker ${id}`, leastMs: -Infinity, mostMs: Infinity };
    for (let round = 0; round < 3; round++) {
      const askedMs = clock.wallMs();
      const ms = await cluster.measure(id, "kq:type=Process", "WallClockMs");
      lead.leastMs = Math.max(lead.leastMs, ms - clock.wallMs());
      lead.mostMs = Math.min(lead.mostMs, ms - askedMs);
    }
    leads.push(lead);
    return [];
  });
  const first = leads.reduce((a, b) => b.leastMs > a.leastMs ? b : a);
  const last = leads.reduce((a, b) => b.mostMs < a.mostMs ? b : a);
  const apartMs = first.leastMs - last.mostMs;
  return apartMs <= APART_MS ? unknown : [...unknown, {
    what: `${first.who} is ${
      (apartMs / 1000).toFixed(1)
    } s ahead of ${last.who}`,
    why:
      "retention, seeking by timestamp and token expiry depend on these clocks",
    mend: "timedatectl set-ntp true, on both",
  }];
}

function fewFiles(who: string, limit: number, open: number): Findings {
  if (limit >= FILES_MIN && open <= FILES_SHARE * limit) return [];
  return [{
    what: `${who} may open ${limit} files` +
      (open > 0 ? ` and has ${open} open` : ""),
    why: "each connection and segment needs one; at the limit, clients are " +
      "rejected",
    mend: "LimitNOFILE=1048576 in its unit, or ulimit -n 1048576",
  }];
}
