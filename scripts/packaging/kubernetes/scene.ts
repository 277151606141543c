// What a task works with: a user's shell, a release named kq, and a checked load.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { pollUntil, waitUntil } from "../../../core/testing/wait_until.ts";
import { ROOT } from "../../docs/manual.ts";
import { LineProcess } from "../../harness/line_process.ts";
import { put } from "../tree.ts";
import type { Texts } from "./api.ts";
import { blocksOf } from "./manual_blocks.ts";
import type { Setup } from "./setup.ts";
import type { Kubelet } from "./stand_ins/kubelet.ts";
import type { PodWorker } from "./stand_ins/pod_worker.ts";

export type Tasks = Readonly<Record<string, (scene: Scene) => Promise<void>>>;

export const UPGRADE = "helm upgrade kq deploy/helm/kq --reuse-values";
export const ROLLOUT = "kubectl rollout status statefulset kq";
/** Leaves the pace of an update to the readiness probe alone. */
export const NO_PAUSE = "--set minReadySeconds=0";

const TIMEOUT_SECONDS = 420;
const WAIT_MAX_SECONDS = 5;
/** It takes 16 s at the rate, so a pod that is ready too early pauses writes for more than the limit. */
const BACKLOG_BYTES = 8_000_000;
const BACKLOG_RATE = "4M";

export class Scene {
  /** The shell's working directory. */
  readonly folder: string;
  /** The results of the load's checks. */
  summary = "";
  #load: LineProcess | null = null;
  /** These fail the task at its end, so that its later steps still run. */
  readonly problems: string[] = [];

  constructor(name: string, readonly setup: Setup, readonly kubelet: Kubelet) {
    kubelet.logFolder = this.folder = `${setup.work}/logs/${name}`;
    this.write("admin.properties", "");
    Deno.symlinkSync(`${ROOT}deploy`, `${this.folder}/deploy`);
  }

  write(name: string, text: string): void {
    put(`${this.folder}/${name}`, text);
  }

  /** Runs a script with the manual's shell functions. @returns Its standard output. */
  async sh(script: string): Promise<string> {
    const { code, output, errors } = await this.#execute(script);
    ok(code === 0, `exit code ${code}: ${script}\n${output}\n${errors}`);
    return output;
  }

  async rejects(script: string, reason: RegExp): Promise<void> {
    const { code, output, errors } = await this.#execute(script);
    ok(code !== 0, `this should fail: ${script}`);
    match(`${output}\n${errors}`, reason);
  }

  /** Runs the commands of a section of the manual. */
  async follow(heading: string): Promise<void> {
    for (const block of blocksOf(heading)) await this.sh(block);
  }

  /** Installs the chart without security, and starts the load. */
  async install(flags: string = ""): Promise<void> {
    await this.sh(
      `helm install kq deploy/helm/kq ${NO_PAUSE} ${flags}; ${ROLLOUT}`,
    );
    await this.startLoad();
  }

  /** Replaces the load. @param settings By librdkafka's names. */
  async startLoad(
    settings: Texts = {},
    place: "inside" | "outside" = "inside",
  ): Promise<void> {
    await this.#load?.close();
    await this.sh("kq topic create orders -p 6 --if-not-exists");
    const [command, ...args] = [
      ...place === "outside" ? ["ip", "netns", "exec", "outside"] : [],
      "python",
      `${import.meta.dirname}/load.py`,
      JSON.stringify({
        "bootstrap.servers": "kq.default.svc.cluster.local:9092",
        ...settings,
      }),
    ];
    this.#load = new LineProcess("the load", command, args);
    await this.sh("kq wait cluster --healthy --for 2m");
    await this.#checkRecords();
  }

  /** From now on, each of three pods starts with a backlog and a slow link, and must not be ready before it has the backlog. */
  addBacklogs(): void {
    this.kubelet.beforeStart = async (worker) => {
      await this.#load!.ask(`backlog ${BACKLOG_BYTES}`, TIMEOUT_SECONDS * 1000)
        .catch((error) => this.problems.push(error.message));
      await worker.limitLink(BACKLOG_RATE);
      this.#watchCatchUp(worker);
    };
  }

  /** Keeps the next pods of these names from starting. @returns How to let them start. */
  holdBack(...names: string[]): () => void {
    let isHeld = true;
    this.kubelet.beforeStart = async (worker) => {
      await pollUntil(() =>
        !isHeld || worker.isDeleted || !names.includes(worker.pod.metadata.name)
      );
    };
    return () => isHeld = false;
  }

  /** Expects an action to replace this many of the existing pods. */
  async expectReplaced(
    count: number,
    action: () => Promise<unknown>,
  ): Promise<void> {
    const before = [...this.kubelet.workers.values()];
    await action();
    equal(
      before.filter(({ isDeleted }) => isDeleted).length,
      count,
      `expected ${count} pods to be replaced`,
    );
  }

  /** Expects a healthy cluster with every acknowledged record, and no long pause since the last check. */
  async check({ mayPause = false } = {}): Promise<void> {
    await this.sh("kq wait cluster --healthy --for 2m; kq cluster health");
    const { acknowledgedCount, waitEnd, longestWaitSeconds } = await this
      .#checkRecords();
    this.summary += ` (${acknowledgedCount} records, longest wait ${
      longestWaitSeconds.toFixed(1)
    } s until ${waitEnd})`;
    if (!mayPause && longestWaitSeconds > WAIT_MAX_SECONDS) {
      this.problems.push(`writes paused for more than ${WAIT_MAX_SECONDS} s`);
    }
    ok(
      this.kubelet.workers.values().every(({ restartCount }) =>
        restartCount === 0
      ),
      "a container has crashed",
    );
  }

  /** Leaves an empty Kubernetes for the next task. */
  async close(): Promise<void> {
    this.kubelet.beforeStart = null;
    await this.#load?.close();
    await this.sh(`kubectl get pods,pvc,events -o wide
      helm uninstall kq --ignore-not-found
      kubectl delete pods --all --force`);
    await waitUntil(() => this.kubelet.workers.size === 0, "the pods' end");
    await this.sh(`kubectl delete pvc,secrets --all
      kubectl delete --raw /api/v1/namespaces/default/events >/dev/null
      kubectl uncordon -l kubernetes.io/os`);
  }

  async #checkRecords(): Promise<
    { acknowledgedCount: number; waitEnd: string; longestWaitSeconds: number }
  > {
    const { acknowledgedCount, waitEnd, longestWaitSeconds, ...faults } = JSON
      .parse(
        await this.#load!.ask("check", TIMEOUT_SECONDS * 1000),
      );
    deepEqual(faults, { missingCount: 0, duplicateCount: 0, errors: [] });
    return { acknowledgedCount, waitEnd, longestWaitSeconds };
  }

  /** Lifts the limit once the backlog has passed, so that it does not slow the next pod's backlog. */
  async #watchCatchUp(worker: PodWorker): Promise<void> {
    let wasReady = false;
    await pollUntil(() => {
      if (worker.isDeleted || receivedBytes(worker) >= BACKLOG_BYTES) {
        return true;
      }
      wasReady ||= worker.isReady;
      return false;
    });
    if (wasReady) {
      this.problems.push(
        `${worker.pod.metadata.name} was ready before it had its backlog`,
      );
    }
    if (!worker.isDeleted) await worker.limitLink();
  }

  async #execute(
    script: string,
  ): Promise<{ code: number; output: string; errors: string }> {
    const log = (text: string): void =>
      Deno.writeTextFileSync(`${this.folder}/shell.log`, text, {
        append: true,
      });
    log(`${new Date().toISOString()} $ ${script.trim()}\n`);
    const { code, stdout, stderr } = await new Deno.Command("timeout", {
      args: [
        `${TIMEOUT_SECONDS}`,
        "bash",
        "-ec",
        blocksOf("Run commands")[0] + script,
      ],
      cwd: this.folder,
    }).output();
    const [output, errors] = [stdout, stderr].map((bytes) =>
      new TextDecoder().decode(bytes)
    );
    log(output + errors);
    return { code, output: output.trim(), errors };
  }
}

/** What the bridge has sent to a pod. */
function receivedBytes({ container }: PodWorker): number {
  const rows = Deno.readTextFileSync("/proc/net/dev").split("\n").map((line) =>
    line.trim().split(/[:\s]+/)
  );
  return Number(rows.find(([device]) => device === container!.device)![9]);
}
