// Decides when this broker takes over from a controller that runs, but has a faulty link. Pure.
//
// A leader that cannot reach the controller cannot change its ISR, and a controller that
// cannot reach brokers fences them. Only a broker with better links takes over, so the role
// does not go back and forth.

import type { LinkMonitor, LinkReport } from "./link_monitor.ts";

/** One heartbeat timeout. The controller's report is briefly out of date when a broker returns. */
const REPORT_DELAY_TICKS = 6;

export class ControllerPlacement {
  readonly #brokerId: number;
  readonly #links: LinkMonitor;
  /** Ticks for which the controller has failed to reach a broker that this one reaches. */
  #controllerCutTicks = 0;

  constructor(brokerId: number, links: LinkMonitor) {
    this.#brokerId = brokerId;
    this.#links = links;
  }

  /**
   * @param reports Of all registered brokers, by id.
   * @returns Whether this broker would be a better controller.
   */
  tick(
    controllerId: number,
    reports: ReadonlyMap<number, LinkReport>,
  ): boolean {
    const brokerId = this.#brokerId;
    const lossyPeers = this.#links.lossyPeersOf(brokerId);
    const peers = [...reports].filter(([id]) =>
      id !== brokerId && !lossyPeers.includes(id)
    )
      .map(([, report]) => report);
    // A broker that reaches none of several others is itself at fault.
    const witnesses = peers.filter(({ silentBrokers }) =>
      silentBrokers.length < Math.max(2, reports.size - 1)
    );
    const isReported = (id: number): boolean =>
      witnesses.some(({ silentBrokers }) => silentBrokers.includes(id));
    const hasNoCut = !isReported(brokerId) &&
      peers.every(({ isResponding }) => isResponding);
    const missesBroker = reports.get(controllerId)!.silentBrokers.length > 0;
    this.#controllerCutTicks = hasNoCut && missesBroker
      ? this.#controllerCutTicks + 1
      : 0;
    if (!hasNoCut) return false;
    if (this.#links.lossyPeersOf(controllerId).length > lossyPeers.length) {
      return true;
    }
    return lossyPeers.length === 0 &&
      (isReported(controllerId) ||
        this.#controllerCutTicks > REPORT_DELAY_TICKS);
  }
}
