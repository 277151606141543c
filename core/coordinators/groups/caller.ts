// The client that sent a group request.

/** The sender of a request. */
export interface Caller {
  readonly clientId: string | null;
  /** As Kafka prints it: `/127.0.0.1`. */
  readonly clientHost: string;
  readonly apiVersion: number;
}
