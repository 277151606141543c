// The life of one pod: starts and restarts its container, runs its probes, reports its status,
// and stops it within its grace period. The annotation kubernetes.io/ingress-bandwidth, such as
// 8M, limits its link.

import { Buffer } from "node:buffer";
import { pause, pollUntil } from "../../../../core/testing/wait_until.ts";
import {
  type Container,
  type ContainerSpec,
  shell,
} from "../../containers/engine.ts";
import { call, pathOf } from "../api.ts";
import {
  containerSpecOf,
  type Pod,
  podFolder,
  type Probe,
  refreshVolumes,
} from "./pod_spec.ts";

const BANDWIDTH = "kubernetes.io/ingress-bandwidth";
const REFRESH_MS = 5000;
const BACKOFF_MS = 10_000;
const BACKOFF_MAX_MS = 300_000;

export interface PodHost {
  readonly work: string;
  readonly logFolder: string;
  /** Delays a pod's first start, as the pull of an image does. */
  readonly beforeStart: ((worker: PodWorker) => Promise<void>) | null;
  newContainer(spec: ContainerSpec, image: string): Container;
}

export class PodWorker {
  container: Container | null = null;
  isReady = false;
  restartCount = 0;
  #isRunning = false;
  /** Set once the pod is being deleted. */
  #killAtMs = Infinity;
  #bandwidth: string | undefined;
  #lastEvent = "";

  constructor(public pod: Pod, private readonly host: PodHost) {
    this.update(pod);
  }

  get isDeleted(): boolean {
    return this.#killAtMs < Infinity;
  }

  get isRunning(): boolean {
    return this.#isRunning && this.container!.exitCode === null;
  }

  /** @param pod `null` after a forced deletion. */
  update(pod: Pod | null): void {
    this.pod = pod ?? this.pod;
    const seconds = pod === null
      ? 0
      : pod.metadata.deletionGracePeriodSeconds ?? Infinity;
    this.#killAtMs = Math.min(
      this.#killAtMs,
      performance.now() + seconds * 1000,
    );
  }

  /** Resolves when the pod has been deleted. */
  async run(): Promise<void> {
    const container = await this.#create();
    if (container !== null) {
      await this.host.beforeStart?.(this);
      await this.#keepRunning(container);
      await container.remove();
    }
    await shell('rm -rf "$1"', [podFolder(this.pod, this.host.work)]);
    const { metadata } = this.pod;
    await call("DELETE", pathOf("pods", metadata), {
      gracePeriodSeconds: 0,
      preconditions: { uid: metadata.uid },
    });
  }

  /** @param rate In bits per second, such as `8M`. */
  async limitLink(rate: string = "10G"): Promise<void> {
    // Removing the queue would drop its packets, and TCP would take seconds to send them again.
    await shell(
      'tc qdisc replace dev "$1" root handle 1: tbf rate "$2bit" burst 256k latency 50ms',
      [this.container!.device, rate],
    );
  }

  async #create(): Promise<Container | null> {
    while (!this.isDeleted) {
      const spec = await containerSpecOf(this.pod, this.host.work).catch((
        error,
      ) => this.#warn("FailedMount", error.message));
      if (spec) {
        this.container = this.host.newContainer(
          spec,
          this.pod.spec.containers[0].image,
        );
        await this.container.create("");
        return this.container;
      }
      await pause(1000);
    }
    return null;
  }

  async #keepRunning(container: Container): Promise<void> {
    const { metadata: { name }, spec: { restartPolicy } } = this.pod;
    for (; !this.isDeleted; this.restartCount++) {
      await this.#runOnce(container);
      const { exitCode, log } = container;
      Deno.writeTextFileSync(
        `${this.host.logFolder}/${name}.log`,
        `${log}--- exit code ${exitCode}\n`,
        { append: true },
      );
      const isDone = restartPolicy === "Never" ||
        restartPolicy === "OnFailure" && exitCode === 0;
      await this.#report(
        isDone || this.isDeleted
          ? { terminated: { exitCode } }
          : { waiting: { reason: "CrashLoopBackOff" } },
        !isDone ? "Running" : exitCode === 0 ? "Succeeded" : "Failed",
      );
      const timeoutMs = isDone
        ? Infinity
        : Math.min(BACKOFF_MAX_MS, BACKOFF_MS * 2 ** this.restartCount);
      await pollUntil(() => this.isDeleted, { timeoutMs });
    }
  }

  async #runOnce(container: Container): Promise<void> {
    const {
      containers: [{ startupProbe, livenessProbe, readinessProbe }],
      terminationGracePeriodSeconds,
    } = this.pod.spec;
    await this.#refresh();
    container.start();
    this.#isRunning = true;
    const state = { running: { startedAt: new Date() } };
    await this.#report(state);
    let [isStarted, isLive] = [false, true];
    const isOver = (): boolean => !this.isRunning || this.isDeleted || !isLive;
    await this.#probe(
      "Startup",
      startupProbe,
      () => isStarted || isOver(),
      (passes) => isStarted = isLive = passes,
    );
    const loops = Promise.all([
      this.#probe(
        "Liveness",
        livenessProbe,
        isOver,
        (passes) => isLive = passes,
      ),
      this.#probe("Readiness", readinessProbe, isOver, async (passes) => {
        if (passes === this.isReady) return;
        this.isReady = passes;
        await this.#report(state);
      }),
    ]);
    while (!await pollUntil(isOver, { timeoutMs: REFRESH_MS })) {
      await this.#refresh();
    }
    await pollUntil(() => !this.isRunning || container.signal("SIGTERM"));
    await pollUntil(
      () => !this.isRunning || performance.now() > this.#killAtMs,
      { timeoutMs: terminationGracePeriodSeconds * 1000 },
    );
    if (this.isRunning) container.signal("SIGKILL");
    await Promise.all([container.exited(), loops]);
    this.isReady = this.#isRunning = false;
  }

  async #refresh(): Promise<void> {
    const rate = this.pod.metadata.annotations?.[BANDWIDTH];
    try {
      if (rate !== this.#bandwidth) {
        await this.limitLink(this.#bandwidth = rate);
      }
      await refreshVolumes(this.pod, this.host.work);
    } catch (error) {
      await this.#warn("FailedSync", (error as Error).message);
    }
  }

  /** Reports each success, and each failure from the probe's threshold on. A missing probe passes. */
  async #probe(
    kind: string,
    probe: Probe | undefined,
    isOver: () => boolean,
    onResult: (passes: boolean) => unknown,
  ): Promise<void> {
    if (probe === undefined) return void await onResult(true);
    for (let failureCount = 0; !isOver();) {
      const failure = await this.#failureOf(probe).catch(String);
      if (isOver()) return;
      failureCount = failure === null ? 0 : failureCount + 1;
      if (failure !== null) {
        await this.#warn("Unhealthy", `${kind} probe failed: ${failure}`);
      }
      if (failure === null || failureCount >= probe.failureThreshold) {
        await onResult(failure === null);
      }
      await pollUntil(isOver, { timeoutMs: probe.periodSeconds * 1000 });
    }
  }

  async #failureOf(
    { exec, httpGet, timeoutSeconds }: Probe,
  ): Promise<string | null> {
    if (exec !== undefined) {
      const args = [
        `${timeoutSeconds}`,
        ...this.container!.inside(exec.command),
      ];
      const { success, stdout, stderr } = await new Deno.Command("timeout", {
        args,
      }).output();
      return success ? null : Buffer.concat([stdout, stderr]).toString().trim();
    }
    const { path, port } = httpGet!;
    const named = this.pod.spec.containers[0].ports?.find(({ name }) =>
      name === port
    );
    const response = await fetch(
      `http://${this.container!.address}:${
        named?.containerPort ?? port
      }${path}`,
      { signal: AbortSignal.timeout(timeoutSeconds * 1000) },
    );
    await response.body?.cancel();
    return response.ok ? null : `HTTP status ${response.status}`;
  }

  async #report(state: object, phase: string = "Running"): Promise<void> {
    const { metadata, spec: { containers: [{ name, image }] } } = this.pod;
    const { isReady: ready, restartCount } = this;
    const ip = this.container!.address;
    await call("PATCH", `${pathOf("pods", metadata)}/status`, {
      metadata: { uid: metadata.uid },
      status: {
        phase,
        podIP: ip,
        podIPs: [{ ip }],
        conditions: ["Ready", "ContainersReady"].map((type) => ({
          type,
          status: ready ? "True" : "False",
          lastTransitionTime: new Date(),
        })),
        containerStatuses: [{ name, image, ready, restartCount, state }],
      },
    }).catch((error) => {
      // After a forced deletion, another pod may have the name.
      if (!this.isDeleted) throw error;
    });
  }

  async #warn(reason: string, message: string): Promise<void> {
    if (message === this.#lastEvent) return;
    this.#lastEvent = message;
    const { name, namespace, uid } = this.pod.metadata;
    await call("POST", `/api/v1/namespaces/${namespace}/events`, {
      metadata: { generateName: `${name}-` },
      involvedObject: { kind: "Pod", name, namespace, uid },
      type: "Warning",
      reason,
      message,
      firstTimestamp: new Date(),
      lastTimestamp: new Date(),
      // A namespace that is being deleted accepts no events.
    }).catch(() => {});
  }
}
