// Three simulated machines, each with a broker and a server of the coordinator ensemble.
// `kq cluster init` does not write this layout.

import { type Site, THREE } from "./site.ts";

export const ENSEMBLE = "kq1:2181,kq2:2181,kq3:2181";
export const ENSEMBLE_DATA = "/var/lib/coordinator";
const ZOO_CFG = "/etc/kq/zoo.cfg";

/** Starts the ensemble, and configures the brokers. */
export function startEnsemble(site: Site): void {
  site.env.KQ_BOOTSTRAP_SERVER = "kq1:9092,kq2:9092,kq3:9092";
  for (const id of THREE) {
    const servers = THREE.map((each) => `server.${each}=kq${each}:2888:3888`);
    site.writeFile(
      ZOO_CFG,
      [`dataDir=${ENSEMBLE_DATA}`, "clientPort=2181", ...servers].join("\n"),
      id,
    );
    const settings = [
      `broker.id=${id}`,
      `listeners=PLAINTEXT://kq${id}:9092`,
      `log.dirs=${site.machines.dataPath(id)}`,
      `zookeeper.connect=${ENSEMBLE}`,
      "default.replication.factor=3",
      "min.insync.replicas=2",
    ];
    site.writeFile(site.machines.configPath(id), settings.join("\n"), id);
    startCoordinator(site, id);
  }
}

export function startCoordinator(site: Site, id: number): void {
  site.writeFile(`${ENSEMBLE_DATA}/myid`, `${id}`, id);
  site.coordinators.set(
    id,
    site.machines.start(id, ["coordinator", "start", ZOO_CFG]),
  );
}
