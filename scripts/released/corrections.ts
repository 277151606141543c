// Released behavior that later versions changed on purpose: the only exceptions that
// released_test.ts and programs_test.ts allow. Only a wrong value, lost data, or a protection
// that the user asked for and did not get may be corrected.

/** Reasons by subject and fact, as the test reports a missing fact. */
export const corrections: { readonly [loss: string]: string } = {
  ...causedBy(
    "what is left of a deleted partition, and waits to be removed, is no fault",
    [
      "$ kq log verify {data} -o json: exit code 1",
      "$ kq log verify {data} -o json: [].path: string",
      "$ kq log verify {data} -o json: [].text: string",
      "$ kq log verify {data} -o json: [].repair: string",
      "$ kq log verify {data} -o json: [].rebuildBytes: number",
      "stopped$ kq log verify {data} -o json: exit code 1",
      "stopped$ kq log verify {data} -o json: [0].position: null",
      'stopped$ kq log verify {data} -o json: [0].text: "is left over of a partition that was deleted"',
      'stopped$ kq log verify {data} -o json: [0].repair: "remove"',
      "stopped$ kq log verify {data} -o json: [0].rebuildBytes: 0",
    ],
  ),
  ...causedBy(
    "these were without effect, and were listed without ZooKeeper's defaults",
    [
      "coordinator key metricsProvider.httpHost: default null",
      "coordinator key metricsProvider.httpPort: default null",
    ],
  ),
  ...causedBy(
    "it was without effect, and now has the default of Kafka 4.4",
    ["broker key group.share.partition.max.record.locks: default 200"],
  ),
  ...causedBy(
    "a protected method; it took a record for processed even if no commit covered it",
    ["library Consumer: noteFinished"],
  ),
};

function causedBy(
  reason: string,
  losses: readonly string[],
): { readonly [loss: string]: string } {
  return Object.fromEntries(losses.map((loss) => [loss, reason]));
}

interface WrongResult {
  /** The recorded releases that gave the wrong result. The others are still compared. */
  readonly releases: readonly string[];
  readonly wrongResult: string;
  /** The calls in programs/ that show it, if there are any. */
  readonly calls?: RegExp;
}

const wrongResults: readonly WrongResult[] = [
  {
    releases: ["v0.10.0"],
    wrongResult:
      "health, wait and restart-order passed while an internal topic still lacked the replicas that a restart needs",
  },
  {
    releases: ["v0.10.0"],
    wrongResult:
      "restart-order planned for one cluster although the bootstrap servers belonged to several",
  },
  {
    releases: ["v0.10.0"],
    wrongResult:
      "group describe reported a lag in seconds that had timed out as null and complete",
  },
  {
    releases: ["v0.10.0"],
    wrongResult:
      "broker list and restart-order named a random broker as the controller of Apache Kafka in KRaft mode",
  },
  {
    releases: ["v0.9.9"],
    wrongResult: "consume committed although enable.auto.commit was false",
    calls: /manual\.properties/,
  },
  {
    releases: ["v0.9.9"],
    wrongResult: "a rejected purge printed the offsets that it did not purge",
    calls: /^kq topic purge prices --all --yes$/,
  },
  {
    releases: ["v0.9.9"],
    wrongResult: "consumed bytes became a list of numbers when used as text",
    calls: /\^bytes as text/,
  },
  {
    releases: ["v0.9.9"],
    wrongResult: "serdes.json() changed the digits of long integers",
    calls: /\^long integer/,
  },
  {
    releases: ["v0.9.9"],
    wrongResult: "ROUND(x * 10) / 10 dropped the fraction",
    calls: /as tenths/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult:
      "a job with group.id in its client file got the same records at every run, or none with --share",
    calls: /(cron|steps|queue)\.properties|export cron/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult:
      "a pattern skipped a user's own topics if their names began with two underscores",
    calls: /-r '__scratch-/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult: "a user who may not read the audit topic got no backup",
    calls: /--to without-audit/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult:
      "mirror check and promote failed for a quota that the flow does not copy",
    calls: /^kq mirror (check|promote) --from \S+ --to \S+ (--yes )?# varies$/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult: "consumed bytes were not equal to the bytes sent",
    calls: /\^equal bytes/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult:
      "valid subscriptions, long decimals and projects were rejected",
    calls: /\^subscribe|\^long decimal|describe app\/app\.ts/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult: "ROUND and TRUNC printed integers as 20.0 or 1.7E9",
    calls:
      /round\(sum|cast\(round|from_unixtime\(round|^bounded (ROUND|TRUNC)\((-?[\d.]+e0\)$|GEO)/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult: "a windowed table dropped windows that its topic still had",
    calls: /select ago from daily/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult:
      "a broker with security.strict and valid OAuth settings did not start",
    calls: /^strict OAuth without an issuer: broker/,
  },
  {
    releases: ["v0.10.0"],
    wrongResult: "a reload rejected a new CA that all brokers had",
    calls: /^new CA: (cp new\/\* node-2|kq topic create)/,
  },
  {
    releases: ["v0.9.9"],
    wrongResult:
      "a reload with a new CA that only one broker had cut that broker off",
    calls: /^new CA: (cp new\/\* node-1|kq certs create other)/,
  },
  {
    releases: ["v0.9.9"],
    wrongResult:
      "the DECIMAL type that ROUND and TRUNC share could be too small, as DECIMAL(1, 0) for -10",
    calls: /^bounded (ROUND|TRUNC)\(-?\d\.\d+\)$/,
  },
  {
    releases: ["v0.9.9"],
    wrongResult:
      "a blank line stopped a keyed load, and the later records were not sent",
    calls: /^printf 'a:1\\n\\nb:2/,
  },
  {
    // A job that meant to commit has the same command line, and now needs --group.
    releases: ["v0.9.9"],
    wrongResult:
      "a read from a start offset with an application's client file committed, so the application skipped records",
    calls: /dump\.properties/,
  },
  // No recorded call shows the following results.
  ...inReleases(["v0.9.9"], [
    "replicas of a compacted topic diverged after an outage",
    "health passed after a deleted segment, and forgot lost records at a restart",
    "health passed with an offline ensemble server, or with a wrong clock that expired records early",
    "a broker that was unreachable at its advertised address joined the ISR and became leader",
    "sasl.oauthbearer.allow.unverified.issuer=false was ignored",
    "certificates were accepted against their key usage and their CA's constraints",
    "a reload accepted a chain without its intermediate CA, which locked out clients",
    "Metadata listed only some partitions of a new topic, so keys went to the wrong ones",
    "lag left out the partitions in which a group had never committed",
    "schema.registry.url in a client file was ignored, so schema ids came from another registry",
    "a listing of all that the user may see exited with 1",
    "a pattern such as .* deleted internal topics",
    "kafka-reassign-partitions.sh said that it cleared throttle rates, and left them",
    "broker drain called a node ready while its other brokers held replicas",
    "a restore added ACLs that locked out the brokers",
    "a mirror of all topics and groups left some out, and its check passed",
    "mirror check passed although the target lacked a selected topic, group, schema or setting",
    "a mirror topic expired records that its source still had, and the check called it equal",
    "flush returned, or a transaction committed, before all parts of a split batch were written",
    "the library ignored ssl: true and fromBeginning",
    "serdes.json() stored NaN and Infinity as null",
    "a failed stream application exited with 0, or ran on without processing",
    "in a bounded query, ROUND gave 0 for NaN, and the largest BIGINT for a larger number",
    "a pull query returned rows that its table's query had never computed",
  ]),
  ...inReleases(["v0.10.0"], [
    "automatic batches timed out on a slow link, and exceeded the request limit of Event Hubs",
    "--throttle replaced a standing rate of Apache Kafka for good",
    "a wrong clock stopped a rolling restart of brokers that all served",
  ]),
  ...inReleases(["v0.9.9", "v0.10.0"], [
    "offset reset --execute --export printed new offsets and changed nothing",
    "an offset change that exited with 1 had moved the group's other partitions",
    "restore --overwrite into Apache Kafka mixed in the records of a running producer",
    "mirror promote gave up records and new topics that a reachable source had",
    "mirror check called different records equal, and equal ones different after retention",
    "mirror check called a group equal that still had members on the source",
    "mirror status showed copying for a topic that no process selected",
    "a mirror refilled a promoted topic that its users had recreated",
    "READ AGAIN AT MOST was 0 for a group whose offsets could not be set",
    "windows behind a repartition topic dropped records that were in order at their source",
    "a Protobuf serde returned undefined for a renamed field",
  ]),
];

function inReleases(
  releases: readonly string[],
  results: readonly string[],
): WrongResult[] {
  return results.map((wrongResult) => ({ releases, wrongResult }));
}

/** Whether the result that a release gave for this call is known to be wrong. */
export function isCorrected(release: string, call: string): boolean {
  return wrongResults.some(({ releases, calls }) =>
    releases.includes(release) && calls?.test(call)
  );
}
