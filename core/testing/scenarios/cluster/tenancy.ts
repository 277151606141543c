// Runs a simulation with an authorizer: the clients are a tenant with one prefix, the brokers have
// only ClusterAction, and any denial is a failure. The ACLs tell them apart by their machines.

import { sleep } from "../../../platform/host/host.ts";
import { type Grant, replaceGrants } from "../../fixtures/tenant_world.ts";
import type { SimHost } from "../../sim/host.ts";
import { SimFailure } from "../scenario.ts";
import type { ClusterBroker } from "./broker.ts";

export const TENANT_PRINCIPAL = "User:ANONYMOUS";

export const AUTHORIZER_CONFIG = {
  "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
};

/** For the ACLs to reach all brokers, and for requests that were denied before to end. */
const PROPAGATION_MS = 2000;

export class Tenancy {
  #isGranted = false;

  constructor(private readonly fail: (error: Error) => void) {}

  /** Call it once all brokers run, and before the clients start. */
  async grant(
    brokers: readonly ClusterBroker[],
    client: SimHost,
    grants: readonly Grant[],
  ): Promise<void> {
    const { store } = brokers[0].running!.broker.access!;
    const principal = TENANT_PRINCIPAL;
    // A simulated broker's connection to itself comes from the loopback address.
    for (const host of [...brokers.map(({ name }) => name), "127.0.0.1"]) {
      await replaceGrants(store, { principal, host }, [
        ["ClusterAction", "Cluster", "kafka-cluster"],
      ]);
    }
    await replaceGrants(store, { principal, host: client.name }, grants);
    await sleep(client.host.clock, PROPAGATION_MS);
    this.#isGranted = true;
  }

  /** Checks a line of a broker's log. */
  onLine(line: string): void {
    if (this.#isGranted && line.includes(`Denied ${TENANT_PRINCIPAL}`)) {
      this.fail(new SimFailure(line));
    }
  }
}
