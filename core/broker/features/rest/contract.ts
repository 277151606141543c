// What the REST server needs from the process that runs it: a broker, `kq rest start` or a test
// cluster. The server itself is a Kafka client, in core/tools/rest/.

import type { Address, Host } from "../../../platform/host/host.ts";
import type { HttpExchange } from "../../../platform/host/http.ts";
import type { TlsServer } from "../../../platform/host/tls/tls.ts";
import type { Logger } from "../../../platform/logging/logger.ts";
import type { MbeanRow } from "../../../platform/monitor/mbean.ts";
import type { OwnLogin } from "../../../platform/security/sasl/own_login.ts";
import type {
  Registry,
  SchemaJson,
} from "../../../processing/schemas/registry/registry.ts";

export interface CallerConnection {
  readonly config: ReadonlyMap<string, string>;
  /** Replaces the SASL credentials of `config`. */
  readonly login?: OwnLogin;
}

/** The authenticated sender of a request. */
export interface RestCaller {
  /** Callers with the same id share their connections to the cluster. It contains the credentials. */
  readonly id: string;
  /** Callers with the same name share a limit on memory. */
  readonly name: string;
  connection(): CallerConnection;
  /** Fails once the request's credentials are no longer valid. */
  verify(): Promise<unknown> | void;
  /** Applies the ACLs for the HTTP client's address, which the Kafka connections do not have. */
  may?(
    operation: "Read" | "Write" | "Describe" | "DescribeConfigs",
    type: "Topic" | "Group",
    name: string,
  ): boolean;
  /** Registers a schema of a topic that the caller may write to, and returns its id. */
  register(topic: string, subject: string, schema: SchemaJson): Promise<number>;
}

export interface RestOptions {
  readonly host: Host;
  readonly logger: Logger;
  /** For bodies, fetched records and responses together. */
  readonly memoryBytes: number;
  /** DNS names that clients may use in the Host header. */
  readonly hostNames: () => readonly string[];
  /** The origins of the web pages that may use the server. */
  readonly origins: readonly string[];
  /** Runs `serve` as the request's user. */
  readonly authenticate: (
    exchange: HttpExchange,
    serve: (caller: RestCaller) => Promise<void>,
  ) => Promise<void>;
  /** For lookups. `null` while the cluster has no schemas. */
  readonly registry: () => Promise<Registry | null>;
  /** Serves `/metrics`, with these rows beside the server's own. A broker has another port for that. */
  readonly metrics?: readonly MbeanRow[];
}

export interface RestService {
  /** @returns The URL. @throws {HostError} If the address cannot be bound. */
  listen(address: Address, tls: (() => TlsServer) | null): Promise<string>;
  mbeans(): MbeanRow[];
  /** Rejects new requests, ends the reads, and gives the writes in flight a few seconds to finish. */
  drain(): Promise<void>;
  close(): Promise<void>;
}
