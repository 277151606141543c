import { equal } from "node:assert/strict";
import { type FullDiskOptions, FullDiskReporter } from "./full_disk.ts";

Deno.test("the controller is notified once when a full disk has space again, even if no tick saw a replica step aside", () => {
  let isFull = true;
  let notificationCount = 0;
  const reporter = new FullDiskReporter({
    cluster: {
      image: { controllerEpoch: 1 },
      brokerEpoch: 1,
      replicasLost: () => void notificationCount++,
    } as FullDiskOptions["cluster"],
    partitions: [],
    isFull: () => isFull,
  });
  while (!reporter.isAnnounced) reporter.tick();
  equal(notificationCount, 0);
  isFull = false;
  reporter.tick();
  reporter.tick();
  equal(notificationCount, 1);
});
