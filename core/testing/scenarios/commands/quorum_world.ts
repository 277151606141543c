// A simulated KRaft-style cluster with ACLs, and a separate coordinator ensemble, for the
// commands that inspect or change a quorum. Each has the voters 1 to 3. Server 4 of the
// ensemble runs, but has yet to be added.

import { startCoordinator } from "../../../ensemble/coordinator_server.ts";
// The first server would import it in real time.
import "../../../ensemble/quorum/peer.ts";
import { QuorumConfig } from "../../../ensemble/quorum/quorum_config.ts";
import { coordinatorConfig } from "../../../platform/config/coordinator/coordinator_config.ts";
import { readConfig } from "../../../platform/config/table.ts";
import { KraftWorld } from "../../fixtures/kraft_world.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { SECURITY_SETTINGS, Terminal } from "./terminal.ts";

const BOTH = "broker,controller";
const VOTERS = [1, 2, 3];
const ENSEMBLE_SETTINGS = new Map(Object.entries({
  "dataDir": "/data",
  "tickTime": "500",
  "reconfigEnabled": "true",
  "skipACL": "yes",
  "admin.enableServer": "false",
  "4lw.commands.whitelist": "*",
}));
const FAILOVER_MS = 20_000;

export class QuorumCluster extends Terminal {
  protected readonly bootstrap = "n1:9094,n2:9094,n3:9094";
  protected readonly zookeeper = "s1:2181,s2:2181,s3:2181";
  readonly #kraft = new KraftWorld(this.terminal, 10, {
    1: BOTH,
    2: BOTH,
    3: BOTH,
  });
  readonly #servers = [...VOTERS, 4].map((id) =>
    this.machine(`s${id}`, 20 + id)
  );

  /** Runs a test on a new cluster. */
  static async run<T>(
    test: (cluster: QuorumCluster) => Promise<T>,
  ): Promise<T> {
    await loadLazyModules();
    const cluster = new QuorumCluster();
    return await cluster.terminal.run(async () => {
      await cluster.#start();
      return await test(cluster);
    });
  }

  /** Kills these voters of both quorums, and waits for the failover. */
  async kill(ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      this.#kraft.kill(id);
      this.#servers[id - 1].crash("kill");
      this.#servers[id - 1].restart();
    }
    await this.sleep(FAILOVER_MS);
  }

  async restart(ids: readonly number[]): Promise<void> {
    for (const id of ids) await this.#startServer(id, VOTERS);
    await this.#kraft.start([...ids]);
    await this.sleep(FAILOVER_MS);
  }

  /** Restarts the KRaft-style leader, and the ensemble's server with the same id. */
  async changeLeader(): Promise<void> {
    const ids = [this.#kraft.leaderId()!];
    await this.kill(ids);
    await this.restart(ids);
  }

  async #start(): Promise<void> {
    this.#kraft.settingsOf = (id) => ({
      ...SECURITY_SETTINGS,
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "cluster.id": "quorum",
      "controller.quorum.voters": "",
      "controller.quorum.bootstrap.servers": "n1:9093,n2:9093,n3:9093",
      "listeners":
        `PLAINTEXT://n${id}:9092,CONTROLLER://n${id}:9093,SASL_PLAINTEXT://n${id}:9094`,
      "listener.security.protocol.map":
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
    });
    await this.restart(VOTERS);
    await this.#startServer(4, [...VOTERS, 4]);
    await this.sleep(5000);
  }

  async #startServer(selfId: number, ids: readonly number[]): Promise<void> {
    const lines = ids.map((id) => `server.${id}=s${id}:2888:3888;s${id}:2181`);
    await startCoordinator({
      host: this.#servers[selfId - 1].host,
      config: readConfig(coordinatorConfig, ENSEMBLE_SETTINGS),
      membership: { selfId, members: QuorumConfig.parse(lines.join("\n")) },
      logger: () => {},
    });
  }
}
