// The values that place and describe the pods, and the changes that the chart rejects.

import { deepEqual, equal, match } from "node:assert/strict";
import { eventually } from "../../../../core/testing/wait_until.ts";
import { copiesZoneLabels } from "../control_plane.ts";
import { blocksOf } from "../manual_blocks.ts";
import { ROLLOUT, type Scene, type Tasks, UPGRADE } from "../scene.ts";

const ZONES = "Machines and zones";
const OUTSIDE = "externalAccess.enabled=true,externalAccess.addresses";

const FORBIDDEN: readonly (readonly [values: string, reason: RegExp])[] = [
  ["nameOverride=kafka", /would rename/],
  ["tls.secretName=tls", /to CLIENT:SSL/],
  ["replicas=5,controllers=5", /would change controller.quorum.voters/],
  ["storage.size=50Gi", /--cascade=orphan/],
  ["storage.className=fast", /--cascade=orphan/],
  [`${OUTSIDE}={a:1,b:1,c:1}`, /without authentication/],
  [
    `${OUTSIDE}={a:1},externalAccess.allowUnauthenticated=true`,
    /each of the 3 pods/,
  ],
  [`${OUTSIDE}={a,b,c}`, /does not match pattern/],
  ["rack.perPod={a,b}", /each of the 3 pods/],
  ["rack.perPod={a,b,c},rack.podLabel=zone", /only one of/],
  ["podLabels.app\\.kubernetes\\.io/name=x", /which the chart sets/],
];

const USUAL_VALUES = {
  serviceAccount: { create: true, annotations: { role: "s3" } },
  podLabels: { team: "data" },
  priorityClassName: "brokers",
  networkPolicy: { enabled: true, allowExternal: false },
  metrics: { enabled: true },
  // The probes must not use it.
  env: [{ name: "http_proxy", value: "http://127.0.0.1:9" }],
  extraVolumes: [{ name: "extra", secret: { secretName: "extra" } }],
  extraVolumeMounts: [{ name: "extra", mountPath: "/etc/extra" }],
};

/** The zones of the pods' machines. */
async function zonesOf(scene: Scene): Promise<string[]> {
  const zones = await scene.sh(
    `kubectl get nodes $(kubectl get pods -o 'jsonpath={.items[*].spec.nodeName}') \\
    -o 'jsonpath={.items[*].metadata.labels.topology\\.kubernetes\\.io/zone}'`,
  );
  return zones.split(" ");
}

async function expectRacks(
  scene: Scene,
  zones: readonly string[],
): Promise<void> {
  await scene.check();
  const brokers: { rack: string }[] = JSON.parse(
    await scene.sh("kq broker list -o json"),
  );
  deepEqual(brokers.map(({ rack }) => rack), zones);
  match(await scene.sh("kq cluster health"), /, 1 rack failure /);
}

export const valueTasks: Tasks = {
  "forbidden-changes": async (scene) => {
    await scene.install();
    await scene.expectReplaced(0, async () => {
      for (const [values, reason] of FORBIDDEN) {
        await scene.rejects(`${UPGRADE} --set '${values}'`, reason);
      }
      await scene.sh(
        `${UPGRADE} --dry-run=server --set '${OUTSIDE}={a:1,b:1,c:1},externalAccess.allowUnauthenticated=true'`,
      );
      await scene.check();
    });
  },

  "one-machine": async (scene) => {
    await scene.install(
      "--set 'nodeSelector.kubernetes\\.io/hostname=machine-1'",
    );
    await scene.check();
    match(
      await scene.sh("kq cluster health"),
      /survives 1 more node failure .*, 0 machine failures/,
    );
  },

  "racks-from-label": async (scene) => {
    scene.write("zones.yaml", blocksOf(ZONES, "yaml")[0]);
    if (copiesZoneLabels(scene.setup)) {
      await scene.install("-f zones.yaml");
      return await expectRacks(scene, await zonesOf(scene));
    }
    await scene.sh("helm install kq deploy/helm/kq -f zones.yaml");
    await eventually(
      async () =>
        match(await scene.sh("kubectl logs kq-0"), /kq-0 has no label/),
      { intervalMs: 2000 },
    );
  },

  "racks-from-list": async (scene) => {
    await scene.install();
    match(await scene.sh("kq cluster health"), /, 1 machine failure /);
    const zones = await zonesOf(scene);
    await scene.sh(
      blocksOf(ZONES)[0].replace(/\{.*\}/, `{${zones}}`) + ROLLOUT,
    );
    await expectRacks(scene, zones);
  },

  // As a user who has no permission outside the namespace.
  "usual-values": async (scene) => {
    scene.write("values.json", JSON.stringify(USUAL_VALUES));
    await scene.sh(`kubectl create priorityclass brokers --value 1000
      kubectl create rolebinding team --clusterrole edit --user team
      kubectl create secret generic extra --from-literal=file=text`);
    await scene.install("-f values.json --kube-as-user team");
    const get = (object: string, path: string): Promise<string> =>
      scene.sh(`kubectl get ${object} -o 'jsonpath=${path}'`);
    equal(
      await get(
        "pod/kq-0",
        "{.spec.serviceAccountName} {.spec.priority} {.metadata.labels.team}",
      ),
      "kq 1000 data",
    );
    equal(await get("serviceaccount/kq", "{.metadata.annotations.role}"), "s3");
    equal(
      await get("networkpolicy/kq", "{..port} {.spec.ingress[1]..matchLabels}"),
      '9092 9404 {"kq-client":"true"}',
    );
    equal(await scene.sh("kubectl exec kq-0 -- cat /etc/extra/file"), "text");
    await scene.check();
  },
};
