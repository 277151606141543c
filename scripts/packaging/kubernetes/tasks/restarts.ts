// Updates, drains and restarts.

import { match, ok } from "node:assert/strict";
import { eventually, pause } from "../../../../core/testing/wait_until.ts";
import { blocksOf } from "../manual_blocks.ts";
import {
  NO_PAUSE,
  ROLLOUT,
  type Scene,
  type Tasks,
  UPGRADE,
} from "../scene.ts";

const NEW_SETTING = "--set 'config.log\\.retention\\.hours=24'";
const AWAIT_ALL = "for id in 0 1 2; do await_pod kq-$id; done";
const OWN_RESTARTS = "Restart the pods yourself";

/** The manual's upgrade, with more flags for Helm. */
function documentedUpgrade(flags: string): string {
  return blocksOf("Upgrade or change a setting")[0].replace(
    "deploy/helm/kq",
    `$& ${flags}`,
  );
}

async function installPrevious(scene: Scene): Promise<void> {
  await scene.sh(
    `helm install kq ${scene.setup.previous.chart} --set image.tag=previous; ${AWAIT_ALL}`,
  );
  await scene.startLoad();
}

/** Only the disruption budget holds back each drain. */
async function drainAll(scene: Scene): Promise<void> {
  await scene.expectReplaced(
    3,
    () =>
      scene.sh(
        `for machine in $(kubectl get pods -o 'jsonpath={.items[*].spec.nodeName}'); do kubectl drain "$machine" --delete-emptydir-data; done
      ${AWAIT_ALL}`,
      ),
  );
  await scene.check();
}

export const restartTasks: Tasks = {
  "upgrade": async (scene) => {
    await installPrevious(scene);
    scene.addBacklogs();
    await scene.expectReplaced(
      3,
      () => scene.sh(documentedUpgrade(`--set image.tag= ${NO_PAUSE}`)),
    );
    await scene.check();
  },

  // --reuse-values leaves out the defaults of all newer values.
  "upgrade-on-delete": async (scene) => {
    await installPrevious(scene);
    const [setOnDelete, roll] = blocksOf(OWN_RESTARTS);
    await scene.expectReplaced(
      0,
      () =>
        scene.sh(
          `${setOnDelete} ${UPGRADE} --set image.tag=`,
        ),
    );
    scene.addBacklogs();
    await scene.expectReplaced(3, () => scene.sh(roll));
    await scene.check();
  },

  "wrong-setting": async (scene) => {
    await scene.install();
    await scene.expectReplaced(1, async () => {
      await scene.sh(
        `${UPGRADE} --set 'config.log\\.retention\\.hours=a week'`,
      );
      await eventually(
        async () =>
          match(
            await scene.sh("kubectl logs kq-2"),
            /log\.retention\.hours.*a week/,
          ),
        { intervalMs: 2000 },
      );
      await scene.sh(`helm rollback kq; ${ROLLOUT}`);
    });
    await scene.check();
  },

  "update-with-backlog": async (scene) => {
    await scene.install();
    scene.addBacklogs();
    await scene.expectReplaced(
      3,
      () => scene.sh(documentedUpgrade(NEW_SETTING)),
    );
    await scene.check();
    match(
      await scene.sh("kubectl describe pod kq-2"),
      /Readiness probe failed: The broker has not rejoined the ISR of \d+ partition.*orders:/,
    );
  },

  "update-with-pod-down": async (scene) => {
    await scene.install();
    const [setOnDelete, roll] = blocksOf(OWN_RESTARTS);
    const release = scene.holdBack("kq-0");
    await scene.expectReplaced(1, async () => {
      await scene.sh("kubectl delete pod kq-0");
      await scene.rejects(
        documentedUpgrade(NEW_SETTING),
        /broker 0 is offline/,
      );
      await scene.sh(`${setOnDelete} ${UPGRADE} ${NEW_SETTING}`);
      await scene.rejects(roll, /broker 0 is offline/);
    });
    release();
    await scene.sh("await_pod kq-0");
    await scene.expectReplaced(3, () => scene.sh(roll));
    await scene.check();
  },

  // What the manual warns of. The last pod has lost the quorum, and must stay ready.
  "careless-update": async (scene) => {
    await scene.install();
    const release = scene.holdBack("kq-0", "kq-2");
    await scene.expectReplaced(2, async () => {
      await scene.sh(`kubectl delete pod kq-0; ${UPGRADE} ${NEW_SETTING}`);
      await eventually(
        () =>
          scene.rejects(
            "kubectl exec kq-1 -- wget -qO- 127.0.0.1:9404/readyz",
            /503/,
          ),
        { intervalMs: 3000 },
      );
      // Longer than three failed probes take.
      await pause(20_000);
    });
    ok(scene.kubelet.workerOf("kq-1")!.isReady);
    release();
    await scene.sh(ROLLOUT);
    await scene.check({ mayPause: true });
  },

  "drain": async (scene) => {
    await scene.install();
    await drainAll(scene);
  },

  "drain-with-backlog": async (scene) => {
    await scene.install();
    scene.addBacklogs();
    await drainAll(scene);
  },

  "restart-all": async (scene) => {
    await scene.install();
    await scene.sh(`kubectl delete pods --all; ${AWAIT_ALL}`);
    await scene.check({ mayPause: true });
  },

  "reinstall": async (scene) => {
    await scene.install();
    await scene.expectReplaced(
      3,
      () =>
        scene.sh(
          `helm uninstall kq; while [ -n "$(kubectl get pods -o name)" ]; do sleep 1; done
          helm install kq deploy/helm/kq; ${AWAIT_ALL}`,
        ),
    );
    await scene.check({ mayPause: true });
  },
};
