// Brokers with `zookeeper.connect`, and one coordinator server.

import { fail } from "node:assert/strict";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { ZnodeSession } from "../../harness/ensemble/znode_session.ts";
import { type Layout, type RecoverySite, THREE } from "./site.ts";

export class EnsembleLayout implements Layout {
  readonly needsRecoverCommand = true;
  readonly metadataDirectory: string;
  readonly #site: RecoverySite;
  readonly #port = freePorts();

  constructor(site: RecoverySite) {
    this.#site = site;
    this.metadataDirectory = `${site.root}/zk`;
  }

  startFirst(): Promise<void> {
    this.start(1, false);
    return Promise.resolve();
  }

  async grow(): Promise<void> {
    this.#startCoordinator();
    await this.#site.stopNodes([1]);
    this.start(1);
    await this.#site.kq("wait cluster --for 120s");
    this.start(2);
    this.start(3);
  }

  start(id: number, hasEnsemble = true): void {
    const site = this.#site;
    const lines = [
      `broker.id=${id}`,
      `listeners=PLAINTEXT://127.0.0.1:${site.ports[id - 1]}`,
      `log.dirs=${site.data(id)}`,
      "offsets.topic.num.partitions=2",
      // The session timeout, so that a short stall causes no failover during a health check.
      "controller.fast.failover.timeout.ms=18000",
      hasEnsemble ? `zookeeper.connect=127.0.0.1:${this.#port}` : "",
    ];
    Deno.writeTextFileSync(site.file(id), lines.join("\n"));
    site.start(`b${id}`, ["broker", "start", site.file(id)]);
  }

  async replaceMetadata(change: (directory: string) => unknown): Promise<void> {
    await this.#site.stop("zk", "SIGKILL");
    await change(this.metadataDirectory);
    this.#startCoordinator();
  }

  async deleteZnodes(paths: readonly string[]): Promise<void> {
    await this.#site.stopNodes(THREE);
    const session = new ZnodeSession({
      ports: [this.#port],
      timeoutMs: 30_000,
      problem: fail,
    });
    for (const path of paths) await session.delete(path);
    await session.close();
    for (const id of THREE) this.start(id);
  }

  runOwnProcedures(): Promise<void> {
    return Promise.resolve();
  }

  #startCoordinator(): void {
    const settings = "admin.enableServer=false clientPortAddress=127.0.0.1";
    this.#site.start(
      "zk",
      `coordinator start --data ${this.metadataDirectory} -p ${this.#port} ${settings}`
        .split(" "),
    );
  }
}
