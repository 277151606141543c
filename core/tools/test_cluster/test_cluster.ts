// A throwaway cluster in one process: brokers that share an embedded coordinator.

import { createRestServer } from "../rest/rest_flags.ts";
import { Serial } from "../../platform/base/serial.ts";
import type { RunningBroker } from "../../broker/lifecycle/broker_options.ts";
import { startBroker } from "../../broker/lifecycle/server.ts";
import { UsageError } from "../cli/usage_error.ts";
import { unknownKeyError } from "../../platform/config/broker/broker_checks.ts";
import { loadBrokerConfig } from "../../platform/config/broker/broker_config_load.ts";
import { Secret } from "../../platform/config/secret.ts";
import {
  type EmbeddedCoordinator,
  openEmbeddedCoordinator,
} from "../../ensemble/embedded.ts";
import type {
  BrokerOperation,
  FaultInjector,
} from "../../broker/features/faults/injector.ts";
import { PausableNet } from "../../broker/features/faults/pausable_net.ts";
import { invalid } from "../../broker/features/faults/rules.ts";
import { FAULT_CLIENT_ID } from "../../broker/features/faults/types.ts";
import { type Host, type Process, sleep } from "../../platform/host/host.ts";
import type { Admin } from "../../client/admin.ts";
import { LOOPBACK, reservePort } from "./ports.ts";
import { checkOptions, type ClusterSetup, setUpCluster } from "./settings.ts";
import type { BrokerOptions, ClusterInfo } from "./types.ts";

const POLL_MS = 5;
const READY_TIMEOUT_MS = 60_000;

interface ClusterContext {
  readonly host: Host;
  readonly process: Process;
  readonly directory: string;
  readonly log: (line: string) => void;
}

interface Node {
  readonly id: number;
  readonly port: number;
  readonly net: PausableNet;
  running: RunningBroker | null;
  /** Cancels the pending end of a timed stop or pause. */
  cancelRevert: () => void;
}

export class TestCluster {
  /** `null` unless faults are enabled. */
  injector: FaultInjector | null = null;
  readonly #nodes: Node[] = [];
  readonly #operations = new Serial();
  #setup!: ClusterSetup;
  #overrides: string[] = [];
  #coordinator!: EmbeddedCoordinator;

  constructor(private readonly context: ClusterContext) {}

  /** Resolves when every broker knows all brokers and topics. */
  async start(options: BrokerOptions): Promise<ClusterInfo> {
    const { host, process, directory } = this.context;
    checkOptions(options);
    const definitions = options.apply === undefined && !options.topics?.length
      ? []
      : await (await import("./definitions.ts")).definitionsOf(
        this.context,
        options,
      );
    for (let id = 1; id <= (options.brokers ?? 1); id++) {
      const port = await reservePort(
        host,
        process.env("KQ_PORTS") || undefined,
      );
      const net = new PausableNet(host.net);
      this.#nodes.push({ id, port, net, running: null, cancelRevert() {} });
    }
    const ports = this.#nodes.map(({ port }) => port);
    this.#setup = await setUpCluster(host, options, { directory, ports });
    if (definitions.some(({ acls }) => acls !== undefined)) {
      this.#setup.defaults.set(
        "authorizer.class.name",
        "kafka.security.authorizer.AclAuthorizer",
      );
    }
    this.#overrides = Object.entries(options.settings ?? {})
      .map(([key, value]) => `${key}=${value}`);
    if (options.faults) {
      const { FaultInjector } = await import(
        "../../broker/features/faults/injector.ts"
      );
      this.injector = new FaultInjector(
        host,
        (...call) => this.#schedule(...call),
        this.#nodes.map(({ id }) => id),
      );
    }
    this.#coordinator = await openEmbeddedCoordinator(
      host,
      `${directory}/coordinator`,
    );
    const { info } = this.#setup;
    if (info.sasl) await this.#createScramUser(info.sasl);
    for (const node of this.#nodes) await this.#startNode(node);
    await this.#converge();
    for (const definition of definitions) {
      const { applyAtStartup } = await import("../apply/apply.ts");
      await this.withAdmin((admin) =>
        applyAtStartup(this.context, admin, definition)
      );
      await this.#converge();
    }
    const registryUrl = options.registry &&
      await (await import("./registry.ts")).startRegistry(
        this.context,
        info.clientConfig,
      );
    const restUrl = options.rest &&
      await (await import("./rest.ts")).startRest(this.context, info);
    return {
      ...info,
      ...registryUrl && { registryUrl },
      ...restUrl && { restUrl },
      env: {
        ...info.env,
        ...registryUrl && { SCHEMA_REGISTRY_URL: registryUrl },
        ...restUrl && { KAFKA_REST_URL: restUrl },
      },
    };
  }

  /** Runs `use` with a client of the brokers that are neither stopped nor paused. */
  async withAdmin<T>(use: (admin: Admin) => Promise<T>): Promise<T> {
    const { createAdmin } = await import("../../client/admin.ts");
    const servers = this.#serving().map(({ port }) => `${LOOPBACK}:${port}`);
    if (servers.length === 0) throw new UsageError("no broker is running");
    const admin = createAdmin(this.context.host, {
      ...this.#setup.info.clientConfig,
      "bootstrap.servers": servers.join(),
      "client.id": FAULT_CLIENT_ID,
    });
    try {
      return await use(admin);
    } finally {
      admin.close();
    }
  }

  /** Stops, starts, pauses or resumes a broker. Resolves when the other brokers know. */
  control({ action, brokerId, durationMs }: BrokerOperation): Promise<void> {
    const node = this.#node(brokerId);
    return this.#operations.run(async () => {
      node.cancelRevert();
      if (action === "pause") node.net.pause();
      else node.net.resume();
      if (action === "stop" || action === "restart") {
        const { running } = node;
        node.running = null;
        await running?.shutdown();
      }
      if (action === "start" || action === "restart") {
        if (node.running === null) await this.#startNode(node);
      }
      if (durationMs !== undefined) {
        const revert = action === "pause" ? "resume" : "start";
        node.cancelRevert = this.context.host.clock.after(
          durationMs,
          () =>
            this.#inBackground({ kind: "broker", action: revert, brokerId }),
        );
      }
      if (!this.#nodes.some(({ net }) => net.isPaused)) await this.#converge();
    });
  }

  /** For `kq fault`, whose request arrives through one of these brokers. */
  async #schedule(
    operation: BrokerOperation,
    validateOnly: boolean,
  ): Promise<void> {
    const { action, brokerId, durationMs } = operation;
    const node = this.#node(brokerId);
    const isLast = this.#serving().every((other) => other === node);
    if (!isLast || action === "start" || action === "resume") {
      return validateOnly ? undefined : await this.control(operation);
    }
    if (action !== "restart" && durationMs === undefined) {
      invalid(`no other broker could undo this ${action}: add --for TIME`);
    }
    if (validateOnly) return;
    // The response must be sent first.
    this.context.host.clock.after(0, () => this.#inBackground(operation));
  }

  #inBackground(operation: BrokerOperation): void {
    this.control(operation).catch((error) => this.context.log(error.message));
  }

  #node(id: number): Node {
    return this.#nodes.find((node) => node.id === id) ??
      invalid(`no broker ${id}: the ids are 1 to ${this.#nodes.length}`);
  }

  #serving(): Node[] {
    return this.#nodes.filter(({ running, net }) => running && !net.isPaused);
  }

  async #createScramUser(user: { username: string; password: string }) {
    const { UserZnodes } = await import("../../broker/auth/user_znodes.ts");
    const znodes = await this.#coordinator.connect();
    await (await UserZnodes.open(this.context.host, znodes)).setPasswords([{
      name: user.username,
      password: new Secret(user.password),
      credentials: (["SCRAM-SHA-256", "SCRAM-SHA-512"] as const)
        .map((mechanism) => ({ mechanism, iterations: 4096 })),
    }]);
    await znodes.close();
  }

  async #startNode(node: Node): Promise<void> {
    const { host, directory, log } = this.context;
    const { config, texts, unknown } = loadBrokerConfig({
      fallbacks: this.#setup.defaults,
      overrides: [
        ...this.#overrides,
        `broker.id=${node.id}`,
        `log.dirs=${directory}/broker-${node.id}`,
        `listeners=${this.#setup.protocol}://${LOOPBACK}:${node.port}`,
      ],
    });
    if (unknown.length > 0) throw unknownKeyError(unknown[0]);
    const running = await startBroker({
      host: this.injector === null ? host : { ...host, net: node.net },
      config,
      overrides: texts,
      connectZnodes: () => this.#coordinator.connect(),
      logger: (line) => log(`broker ${node.id}: ${line}`),
      wrapApis: this.injector?.wrap,
      createRestServer,
    });
    node.running = running;
    running.failed.then(() => {
      if (node.running === running) node.running = null;
      return running.shutdown();
    }).catch((error) => log(error.message));
  }

  /** Waits until the running brokers agree on the brokers, the controller and the topics. */
  async #converge(): Promise<void> {
    const { clock } = this.context.host;
    const deadlineMs = clock.monotonicMs() + READY_TIMEOUT_MS;
    for (;;) {
      const images = this.#nodes.flatMap(({ running }) =>
        running ? [running.broker.cluster.image] : []
      );
      const isAgreed = images.every(({ brokers, controllerId, topics }) =>
        brokers.size === images.length && brokers.has(controllerId) &&
        topics.size === images[0].topics.size
      );
      if (isAgreed) return;
      if (clock.monotonicMs() > deadlineMs) {
        throw new Error("timed out waiting for the brokers' metadata");
      }
      await sleep(clock, POLL_MS);
    }
  }
}
