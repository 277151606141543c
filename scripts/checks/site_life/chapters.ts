// What happens around each section of the production guide, and what must be true after it.

import {
  deepEqual,
  equal,
  match,
  notEqual,
  ok,
  rejects,
} from "node:assert/strict";
import { eventually } from "../../../core/testing/wait_until.ts";
import type { Application } from "./application.ts";
import { type GuideSite, TIMEOUT_MS } from "./site.ts";

export interface Chapter {
  /** Left out with --quick. */
  readonly isLong?: boolean;
  /** The applications stay stopped after it. */
  readonly isPaused?: boolean;
  before?(): Promise<void> | void;
  afterCommand?(command: string): Promise<void>;
  after?(): Promise<void> | void;
}

const WAIT = { timeoutMs: TIMEOUT_MS, intervalMs: 1000 };

/** By the section's heading. */
export function chapters(
  site: GuideSite,
  shop: Application,
  billing: Application,
): Record<string, Chapter> {
  /** A file's content from before the section. */
  let former = "";
  let readCount = 0;
  const kcat = (
    user: string,
    password: string,
    rest: string,
  ): Promise<string> =>
    site.run(
      `kcat -b kq1:9092 -X security.protocol=SASL_SSL -X ssl.ca.location=site/ca.crt -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=${user} -X sasl.password=${password.trim()} ${rest}`,
    );
  const expectRejected = (user: string, password: string): Promise<void> =>
    rejects(
      site.run(
        `KQ_NO_PROFILE=1 kq topic list -b kq1:9092 -X security.protocol=SASL_SSL -X ssl.ca.location=site/ca.crt -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=${user} -X sasl.password=${password.trim()}`,
      ),
      /authentication failed/i,
    );
  const expectVoters = async (ids: number[]): Promise<void> => {
    const status = await site.run(
      "kq kafka-metadata-quorum.sh --bootstrap-server kq1:9092 --command-config site/admin.properties describe --status",
    );
    const voters: { id: number }[] = JSON.parse(
      /CurrentVoters:(.*)/.exec(status)![1],
    );
    deepEqual(voters.map(({ id }) => id).sort(), ids);
  };
  /** OpenSSL must verify the certificate of a node's folder on all its ports. */
  const expectServed = async (): Promise<void> => {
    for (const [index, first] of site.ports.slice(0, 3).entries()) {
      for (const port of [first, first + 1, first + 2, first + 3]) {
        const shown = await site.run(
          `openssl s_client -connect 127.0.0.1:${port} -CAfile site/ca.crt -verify_return_error -x509_strict`,
        );
        ok(
          shown.includes(site.read(`site/nodes/kq${index + 1}/tls.crt`)),
          `port ${port} serves an old certificate`,
        );
      }
    }
  };
  const startBoth = async (folder?: string): Promise<void> => {
    await Promise.all([shop.start(folder), billing.start(folder)]);
  };
  const asShop = (rest: string): Promise<string> =>
    kcat("shop", site.read("site/shop.password"), `-m 60 ${rest}`);
  const curl = (user: string, url: string): Promise<string> =>
    site.run(
      `curl -fsS --cacert site/ca.crt -u "${user}:$(cat site/${user}.password)" ${url}`,
    );
  /** The team must read its clicks in a group, after they have left the disks. */
  const expectTieredClicks = async (group: string): Promise<void> => {
    await site.run("kq topic alter shop.clicks -c local.retention.ms=1s");
    await eventually(async () => {
      equal(
        await site.run(
          "find machines/{kq1,kq2,kq3}/etc/kq/data/shop.clicks-0 -name 00000000000000000000.log",
        ),
        "",
      );
    }, WAIT);
    equal(
      await asShop(
        `-q -c 2 -X auto.offset.reset=earliest -G ${group} shop.clicks`,
      ),
      "1\n2",
    );
  };
  return {
    "Create the cluster": {},
    "Add teams": {
      after: async () => {
        await startBoth();
        await asShop("-P -t shop.clicks < <(seq 2)");
        await expectTieredClicks("shop.first");
        await rejects(
          kcat(
            "billing",
            site.read("site/billing.password"),
            "-P -t shop.orders <<<forged",
          ),
          /authorization failed/i,
        );
      },
    },
    "Monitor it": {
      after: () =>
        rejects(
          site.run("curl -fsS --cacert site/ca.crt https://kq1:9404/metrics"),
          /error: 401/,
        ),
    },
    "Back up on a timer": {
      after: () =>
        eventually(async () => {
          match(
            await curl("metrics", "https://kq2:9404/metrics"),
            /^kq_backup_schedule_overdue_seconds 0$/m,
          );
        }, WAIT),
    },
    "Renew the certificates": {
      before: () => void (former = site.read("site/nodes/kq1/tls.crt")),
      after: async () => {
        notEqual(site.read("site/nodes/kq1/tls.crt"), former);
        await expectServed();
      },
    },
    "Replace the CA": {
      isLong: true,
      before: () => void (former = site.read("site/ca.crt")),
      afterCommand: async (command) => {
        if (!command.includes("rotate-ca")) return;
        await startBoth();
        await billing.untilMore(1);
      },
      after: async () => {
        ok(!site.read("site/ca.crt").includes(former));
        await expectServed();
      },
    },
    "Rotate a user's password": {
      before: () => void (former = site.read("site/billing.password")),
      after: async () => {
        await billing.start();
        await expectRejected("billing", former);
      },
    },
    "Rotate the nodes' password": {
      isLong: true,
      before: () => void (former = site.read("site/nodes/kq1/node.login")),
      after: async () => {
        await expectRejected("node-a", former.split("password=")[1]);
        // "Replace a failed machine": the folder's bootstrap users are out of date by now.
        await site.run(
          "ssh root@kq1 systemctl disable --now --quiet kq && rm -r machines/kq1/etc/kq/data",
        );
        await site.run(
          "ssh root@kq1 systemctl enable --now --quiet kq && kq wait cluster --brokers 3 --healthy",
        );
      },
    },
    "Add a node": {
      isLong: true,
      after: async () => {
        await expectVoters([1, 2, 3, 4]);
        match(await site.run("ls machines/kq4/etc/kq/data"), /shop\.orders-/);
      },
    },
    "Remove a node": { isLong: true, after: () => expectVoters([1, 2, 3]) },
    "Erase a key": {
      isLong: true,
      after: async () => {
        const values = await site.run(
          "grep -ahoE 'Elm Street|Oak Lane' machines/{kq1,kq2,kq3}/etc/kq/data/shop.customers-0/*.log",
        );
        deepEqual(values.split("\n"), Array(3).fill("Oak Lane"));
      },
    },
    "Remove a user": {
      // The last backup finds billing behind, so a wrong offset would skip or repeat orders.
      // It also still has the analyst.
      before: async () => {
        await billing.stop();
        readCount = billing.orders.length;
        await shop.untilMore(5);
        await shop.stop();
        await site.run("ssh root@kq1 systemctl start kq-backup");
      },
      isPaused: true,
      after: () =>
        expectRejected("analyst", site.read("site/analyst.password")),
    },
    "Restore after losing all nodes": {
      before: async () => {
        await site.killNodes();
        await site.run("mv machines lost-machines");
      },
      after: async () => {
        await startBoth("lost-site");
        await expectRejected("analyst", site.read("site/analyst.password"));
        await expectRejected("admin", site.read("lost-site/admin.password"));
        match(
          await curl(
            "shop",
            "https://kq3:8081/subjects/shop.clicks-value/versions/1",
          ),
          /"id":1\b/,
        );
        await expectTieredClicks("shop.second");
        await shop.untilMore(3);
        await billing.untilCompleted(shop.orders);
        const [earlier, later] = [
          billing.orders.slice(0, readCount),
          billing.orders.slice(readCount),
        ];
        deepEqual(later.filter((order) => earlier.includes(order)), []);
        const asAdmin = (rest: string): Promise<string> =>
          kcat("admin", site.read("site/admin.password"), `-m 60 ${rest}`);
        const restored =
          (await asAdmin("-C -eq -t shop.orders -f '%p %o %s\\n'")).split("\n");
        deepEqual(earlier.filter((order) => !restored.includes(order)), []);
        const [audit] = /__kq_audit-[^"]+/.exec(await asAdmin("-L"))!;
        match(await asAdmin(`-C -eq -t ${audit}`), /user\.alter.*billing/);
        // The restore must not have replaced the password that a starting node needs.
        await site.run(
          "ssh root@kq2 systemctl restart kq && kq wait cluster --brokers 3 --healthy",
        );
        equal(site.read("machines/kq2/kq.log").match(/ ready on /g)?.length, 2);
      },
    },
  };
}
