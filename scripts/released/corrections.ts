// Released behavior that later versions changed on purpose: the only exceptions that
// released_test.ts allows, each with its reason.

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
