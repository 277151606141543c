// Stands in for the kubelets of six machines in three zones.

import { Container, type ContainerSpec } from "../../containers/engine.ts";
import { CONFIG } from "../../image.ts";
import { put } from "../../tree.ts";
import { call, watch } from "../api.ts";
import type { Setup } from "../setup.ts";
import type { Pod } from "./pod_spec.ts";
import { type PodHost, PodWorker } from "./pod_worker.ts";
import { MACHINE_COUNT, MACHINE_PREFIX } from "./services.ts";

export const KUBELET_PORT = 10250;
const ZONES = "abc";
const ADDRESS_COUNT = 240;

export class Kubelet implements PodHost {
  readonly work: string;
  /** The pods that have not ended, by uid. */
  readonly workers: Map<string, PodWorker> = new Map();
  logFolder: string;
  beforeStart: PodHost["beforeStart"] = null;
  readonly #seen = new Set<string>();
  #containerCount = 0;

  constructor({ work, image, previous }: Setup) {
    this.work = work;
    this.logFolder = `${work}/logs`;
    const process = {
      env: CONFIG.Env,
      args: [...CONFIG.Entrypoint, ...CONFIG.Cmd],
      cwd: CONFIG.WorkingDir,
      user: { uid: 1000, gid: 1000 },
    };
    for (
      const [tag, root] of [["current", image], ["previous", previous.image]]
    ) {
      put(`${work}/bundles/${tag}/config.json`, JSON.stringify({ process }));
      Deno.symlinkSync(root, `${work}/bundles/${tag}/rootfs`);
    }
  }

  async start(): Promise<void> {
    for (let index = 0; index < MACHINE_COUNT; index++) {
      await registerMachine(index + 1, `zone-${ZONES[index % ZONES.length]}`);
    }
    watch<Pod>("/api/v1/pods", (pods) => this.#follow(pods));
  }

  workerOf(name: string, namespace: string = "default"): PodWorker | undefined {
    return [...this.workers.values()].findLast(({ pod: { metadata } }) =>
      metadata.name === name && metadata.namespace === namespace
    );
  }

  /** Each container gets a new address. */
  newContainer(spec: ContainerSpec, image: string): Container {
    const bundle = `${this.work}/bundles/${
      image.endsWith(":previous") ? "previous" : "current"
    }`;
    for (;;) {
      const next = new Container(
        spec,
        bundle,
        `${this.work}/containers`,
        this.#containerCount++ % ADDRESS_COUNT,
      );
      if (
        this.workers.values().every(({ container }) =>
          container?.address !== next.address
        )
      ) return next;
    }
  }

  #follow(pods: readonly Pod[]): void {
    for (const [uid, worker] of this.workers) {
      worker.update(pods.find(({ metadata }) => metadata.uid === uid) ?? null);
    }
    for (const pod of pods) {
      const { uid } = pod.metadata;
      if (pod.spec.nodeName === undefined || this.#seen.has(uid)) continue;
      this.#seen.add(uid);
      const worker = new PodWorker(pod, this);
      this.workers.set(uid, worker);
      worker.run().then(() => this.workers.delete(uid));
    }
  }
}

async function registerMachine(number: number, zone: string): Promise<void> {
  const name = `machine-${number}`;
  await call("POST", "/api/v1/nodes", {
    metadata: {
      name,
      labels: {
        "kubernetes.io/hostname": name,
        "kubernetes.io/os": "linux",
        "topology.kubernetes.io/zone": zone,
      },
    },
    status: {
      capacity: { cpu: "16", memory: "64Gi", pods: "30" },
      conditions: [{ type: "Ready", status: "True" }],
      addresses: [{
        type: "InternalIP",
        address: `${MACHINE_PREFIX}.${number}`,
      }],
      daemonEndpoints: { kubeletEndpoint: { Port: KUBELET_PORT } },
    },
  });
}
