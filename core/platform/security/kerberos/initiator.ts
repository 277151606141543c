// Gets service tickets for brokers, and starts the client's side of GSSAPI exchanges.

import { type ClientHost, type Clock, HostError } from "../../host/host.ts";
import { KerberosError, type ServiceName } from "../../host/kerberos.ts";
import { isAddress } from "../../host/name_service.ts";
import { type SaslClient, SaslError } from "../sasl/mechanism.ts";
import { realmOf, ticketError } from "./client_errors.ts";
import {
  type KerberosCredentials,
  type KerberosEnvironment,
  openEnvironment,
} from "./environment.ts";
import { GssapiClient } from "./gssapi.ts";
import { KdcQueue } from "./kdc_queue.ts";
import { type HeldTgt, TgtSource } from "./tgt_source.ts";

/** A node retries after any rejection. It replaces a ticket that never worked at this interval. */
const REJECTED_TICKET_MS = 10_000;

/** By the clock, which the hosts of one process share, and by credentials. */
const initiators = new WeakMap<Clock, Map<string, Initiator>>();

/** All clients with the same credentials share their tickets. */
export async function initiatorOf(
  host: ClientHost,
  credentials: KerberosCredentials,
): Promise<Initiator> {
  const { clock } = host;
  const known = initiators.get(clock) ?? new Map<string, Initiator>();
  initiators.set(clock, known);
  const key = JSON.stringify(credentials);
  if (!known.has(key)) {
    const environment = await openEnvironment(host, credentials);
    if (!known.has(key)) {
      known.set(key, new Initiator(host, environment));
    }
  }
  return known.get(key)!;
}

/** A ticket that the cache of a TGT has. */
interface ServiceTicket {
  readonly tgt: HeldTgt;
  readonly name: ServiceName;
  readonly principal: string;
  /** On the monotonic clock. */
  readonly requestedMs: number;
  /** Whether the broker has accepted it before. */
  wasAccepted: boolean;
}

class Initiator {
  readonly #clock: Clock;
  readonly #environment: KerberosEnvironment;
  readonly #tgts: TgtSource;
  /** By `SERVICE@HOST`. */
  readonly #tickets = new Map<string, ServiceTicket>();
  readonly #requests: KdcQueue;
  /** An exchange with a cached ticket does not wait behind a request to the KDC. */
  readonly #reuses: KdcQueue;

  constructor(host: ClientHost, environment: KerberosEnvironment) {
    this.#clock = host.clock;
    this.#environment = environment;
    this.#tgts = new TgtSource(host, environment);
    this.#requests = new KdcQueue(host.clock);
    this.#reuses = new KdcQueue(host.clock);
  }

  /**
   * @param resolvesAlias Whether DNS may replace a host name that the KDC does not know. It always may for an IP address.
   * @throws As `TgtSource.get`.
   */
  async begin(
    service: string,
    hostName: string,
    resolvesAlias: boolean = false,
  ): Promise<SaslClient> {
    const { kerberos, defaultRealm, configPath } = this.#environment;
    const tgt = await this.#tgts.get();
    const hostBased = `${service}@${hostName}`;
    const known = this.#tickets.get(hostBased);
    let principal = known?.principal ?? hostBased;
    const request = (name: string): Promise<GssapiClient> => {
      const realm = kerberos.realmOfHost(name) ?? defaultRealm ??
        realmOf(tgt.principal);
      principal = `${service}/${name}@${realm}`;
      return this.#requests.run(
        () => this.#request(tgt, principal, hostBased),
        close,
      );
    };
    try {
      if (known?.tgt === tgt) {
        return await this.#reuses.run(() => this.#start(known), close);
      }
      return await request(hostName).catch(async (error) => {
        const mayResolve = isUnknownService(error) &&
          (resolvesAlias || isAddress(hostName));
        const name = mayResolve ? await kerberos.canonicalHost(hostName) : null;
        if (name === null || name === hostName) throw error;
        return await request(name);
      });
    } catch (error) {
      throw ticketError(error, principal, configPath);
    }
  }

  /** Tries the host name as it is given, like Java, and then its canonical name, like librdkafka. */
  async #request(
    tgt: HeldTgt,
    principal: string,
    hostBased: string,
  ): Promise<GssapiClient> {
    const known = this.#tickets.get(hostBased);
    if (known?.tgt === tgt) return await this.#start(known);
    const request = async (name: ServiceName): Promise<GssapiClient> => {
      const requestedMs = this.#clock.monotonicMs();
      const ticket = { tgt, name, principal, requestedMs, wasAccepted: false };
      const client = await this.#start(ticket);
      this.#tickets.set(hostBased, ticket);
      return client;
    };
    try {
      return await request({ type: "principal", text: principal });
    } catch (error) {
      if (!isUnknownService(error)) throw error;
      return await request({ type: "hostBased", text: hostBased });
    }
  }

  async #start(ticket: ServiceTicket): Promise<GssapiClient> {
    const context = await this.#environment.kerberos.initiate(
      ticket.tgt.cache,
      ticket.name,
    );
    return new GssapiClient(context, {
      onAccepted: () => ticket.wasAccepted = true,
      onRejected: (reason) => this.#onRejected(ticket, reason),
    });
  }

  /** If the broker's keytab was replaced, only a new ticket works. */
  #onRejected(
    { tgt, principal, requestedMs, wasAccepted }: ServiceTicket,
    reason: string,
  ): Error {
    const message =
      `the broker rejected the ticket of ${tgt.principal} for ${principal} (its log has the details): ${reason}`;
    const ageMs = this.#clock.monotonicMs() - requestedMs;
    if (wasAccepted || ageMs >= REJECTED_TICKET_MS) this.#tgts.discard(tgt);
    const { keytab, ticketCache } = this.#environment;
    const isRetriable = wasAccepted && keytab !== null &&
      tgt.cache !== ticketCache;
    return isRetriable
      ? new HostError("other", message)
      : new SaslError(message);
  }
}

function isUnknownService(error: unknown): boolean {
  return error instanceof KerberosError && error.kind === "unknownService";
}

function close(client: GssapiClient): void {
  client.close();
}
