// Changes to the number of pods, and to their volumes.

import { equal, match } from "node:assert/strict";
import { blocksOf } from "../manual_blocks.ts";
import { ROLLOUT, type Tasks, UPGRADE } from "../scene.ts";

const claims = (field: string): string =>
  `kubectl get pvc -o 'jsonpath={.items[*].${field}}'`;

export const scalingTasks: Tasks = {
  "scale-out-and-in": async (scene) => {
    await scene.install();
    await scene.expectReplaced(0, async () => {
      await scene.follow("Scale out");
      match(await scene.sh("kubectl exec kq-4 -- ls /data/kq"), /orders-/);
      await scene.check();
      await scene.follow("Scale in");
    });
    await scene.check();
    equal(
      await scene.sh(claims("metadata.name")),
      "data-kq-0 data-kq-1 data-kq-2",
    );
  },

  "careless-scale-in": async (scene) => {
    await scene.install("--set replicas=5");
    await scene.sh(
      `${UPGRADE} --set replicas=3; kubectl wait --for=delete pod/kq-3 pod/kq-4 --timeout 3m`,
    );
    await scene.rejects("kq cluster health", /brokers 3, 4 are offline/);
    await scene.sh("kq broker remove 3,4");
    await scene.check({ mayPause: true });
  },

  "one-to-three": async (scene) => {
    await scene.install("--set replicas=1,controllers=1");
    await scene.sh(
      `${UPGRADE} --set replicas=3; ${ROLLOUT}; kq wait cluster --brokers 3`,
    );
    await scene.check({ mayPause: true });
    // The topic still has one replica, so the manual's loop must not delete a volume.
    await scene.expectReplaced(
      0,
      () => scene.sh(blocksOf("Replace the volumes")[1]),
    );
  },

  "grow-volumes": async (scene) => {
    await scene.install();
    await scene.expectReplaced(0, async () => {
      await scene.follow("Grow the volumes");
      await scene.sh(ROLLOUT);
      await scene.check();
    });
    equal(await scene.sh(claims("status.capacity.storage")), "50Gi 50Gi 50Gi");
  },

  "replace-volumes": async (scene) => {
    await scene.install();
    scene.addBacklogs();
    const [changeClass, replace] = blocksOf("Replace the volumes");
    await scene.sh(changeClass + replace);
    equal(await scene.sh(claims("spec.storageClassName")), "fast fast fast");
    await scene.check();
  },
};
