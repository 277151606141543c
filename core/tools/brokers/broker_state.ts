// The state of one broker, from its MBeans: its load, disks and certificates, and which
// of them need an alert.

import { DAY_MS, HOUR_MS } from "../../platform/base/units.ts";
import { formatMoment } from "../cli/expressions/time_expression.ts";
import type { MbeanValues } from "../../client/admin/mbeans.ts";
import type {
  CertificateRow,
  DirectoryRow,
} from "../../broker/features/console/rows.ts";
import {
  called,
  figureOf,
  TRAFFIC_MBEANS,
  trafficOf,
} from "./broker_metrics.ts";

/** Metrics that should stay at or below their limits. */
const ALERTS = [
  {
    mbean: "kafka.log:type=LogManager,name=OfflineLogDirectoryCount",
    attribute: "Value",
    limit: 0,
    says: "a log directory has failed (kq log dirs)",
  },
  {
    mbean: "kq:type=LogDirectory",
    attribute: "Stalled",
    limit: 0,
    says:
      "the disk of a log directory does not respond (the broker's log names it)",
  },
  {
    mbean: "kafka.log:type=LogCleaner,name=DeadThreadCount",
    attribute: "Value",
    limit: 0,
    says: "compaction has stopped (kq compact status)",
  },
  {
    mbean: "kafka.log:type=LogCleanerManager,name=uncleanable-partitions-count",
    attribute: "Value",
    limit: 0,
    says: "partitions cannot be compacted (kq compact status)",
  },
  // One election keeps this rate above 0 for about ten minutes.
  {
    mbean:
      "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec",
    attribute: "FiveMinuteRate",
    limit: 0,
    says: "it recently elected an out-of-sync leader: records may be lost",
  },
  {
    mbean: "kq:type=Process",
    attribute: "LoopBusyShare",
    limit: 0.7,
    says: "it is busy more than 70 % of the time (kq top)",
  },
];

const CERTIFICATE_NOTICE_MS = 30 * DAY_MS;

/** The MBeans that `brokerState` reads. */
export const STATE_MBEANS = [
  ...TRAFFIC_MBEANS,
  ...ALERTS.map(({ mbean }) => `${mbean},*`),
  "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=Produce",
  "kafka.server:type=app-info,id=*",
  "kq:type=Certificate,*",
];

export function brokerState(mbeans: readonly MbeanValues[], nowMs: number) {
  const figure = (name: string, attribute: string) =>
    figureOf(called(mbeans, name), attribute);
  const directories = called(mbeans, "LogDirectory").map(directoryOf);
  const certificates = called(mbeans, "Certificate").map(certificateOf);
  return {
    version: called(mbeans, "app-info")[0]?.attributes.Version.toString() ??
      null,
    startTimeMs: figure("app-info", "StartTimeMs"),
    busyShare: figure("Process", "LoopBusyShare"),
    residentBytes: figure("Process", "ResidentBytes"),
    produceP99Ms: figure("TotalTimeMs", "99thPercentile"),
    ...trafficOf(mbeans),
    bytesIn: figure("BytesInPerSec", "Count"),
    bytesOut: figure("BytesOutPerSec", "Count"),
    recordsIn: figure("MessagesInPerSec", "Count"),
    directories,
    certificates,
    problems: [
      ...ALERTS.filter(({ mbean, attribute, limit }) =>
        (figure(mbean.split("=").at(-1)!, attribute) ?? 0) > limit
      ).map(({ says }) => says),
      ...directories.flatMap(fillingUp),
      ...certificates.flatMap((each) => endingSoon(each, nowMs)),
    ],
  };
}

function directoryOf(mbean: MbeanValues): DirectoryRow {
  return {
    path: String(mbean.attributes.Path),
    freeBytes: figureOf([mbean], "FreeBytes"),
    totalBytes: figureOf([mbean], "TotalBytes"),
    fullInSeconds: figureOf([mbean], "FullInSeconds"),
  };
}

function certificateOf({ keys, attributes }: MbeanValues): CertificateRow {
  return {
    listener: keys.listener,
    subject: String(attributes.Subject),
    notAfterMs: Number(attributes.NotAfterMs),
  };
}

function fillingUp({ path, fullInSeconds }: DirectoryRow): string[] {
  const restMs = (fullInSeconds ?? Infinity) * 1000;
  if (restMs >= DAY_MS) return [];
  return [
    `the disk of ${path} will be full within ${
      Math.floor(restMs / HOUR_MS) + 1
    } h at ` +
    "this rate, which includes other programs' files (kq log dirs shows the broker's share)",
  ];
}

function endingSoon(
  { listener, notAfterMs }: CertificateRow,
  nowMs: number,
): string[] {
  if (notAfterMs - nowMs >= CERTIFICATE_NOTICE_MS) return [];
  const ends = notAfterMs < nowMs ? "has ended" : "ends";
  return [
    `the certificate of ${listener} ${ends} at ${
      formatMoment(notAfterMs)
    }: replace its file`,
  ];
}
