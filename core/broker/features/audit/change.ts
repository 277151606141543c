// How an API's changes are declared for the audit log.

import type { ChangeOutcome } from "../../../platform/base/change_outcome.ts";
import type { ApiOfKind } from "../../../platform/wire/kafka/api_keys.ts";
import type {
  Infer,
  InferInput,
  MessageSchema,
} from "../../../platform/wire/kafka/schema.ts";
import type { RequestContext } from "../../api/context.ts";
import {
  type AuditChange,
  type AuditValues,
} from "../../../platform/logging/audit_event.ts";

export interface Change extends Omit<AuditChange, "action"> {
  /** The row's action if omitted. */
  readonly action?: string;
  readonly errorCode?: number;
  /** For an error whose code does not tell whether the change took effect. */
  readonly outcome?: ChangeOutcome;
}

export type ChangesOf<Response> = (
  response: Response,
) => Iterable<Change> | Promise<Iterable<Change>>;

/** The broker that forwards a request to the controller audits it under its own API. */
type AuditedApi = Exclude<ApiOfKind<"change">, "ForwardToController">;

/** The name of a request that needs an audit row. */
export type AuditedRequest = `${AuditedApi}Request`;

export interface AuditRow {
  readonly key: number;
  readonly action: string;
  attempted(request: unknown): readonly Change[];
  applies(request: unknown, context: RequestContext): boolean;
  observe(
    request: unknown,
    context: RequestContext,
  ): ChangesOf<unknown> | Promise<ChangesOf<unknown>>;
  /** Runs before the handler. The function that it returns finds the failed changes that may have taken effect. */
  mayHaveTakenEffect?(
    request: unknown,
    context: RequestContext,
  ): (change: Change) => boolean;
}

/**
 * The result's type keeps the request's name, so that the compiler finds an API without a row.
 *
 * @param attempted Lists the resources of a request that fails as a whole.
 * @param observe Runs before the handler, to note the old values. It must not throw. The
 *   function that it returns lists the changes once the response is known.
 * @param applies Whether a request can change anything; by default, unless it only validates.
 */
export function auditRow<
  Q extends MessageSchema & { key: number; name: AuditedRequest },
  R extends MessageSchema,
>(
  action: string,
  [{ key, name }]: readonly [Q, R],
  attempted: (request: Infer<Q>) => readonly Change[],
  observe: (
    request: Infer<Q>,
    context: RequestContext,
  ) => ChangesOf<InferInput<R>> | Promise<ChangesOf<InferInput<R>>>,
  applies: (request: Infer<Q>, context: RequestContext) => boolean = (body) =>
    !(body as { validateOnly?: boolean }).validateOnly,
): AuditRow & { readonly requestName: Q["name"] } {
  const row = { key, action, attempted, applies, observe } as AuditRow;
  return { ...row, requestName: name };
}

/** Audit values from pairs; `undefined` and `null` are "not set". */
export function valuesOf(
  entries: Iterable<readonly [string | number, unknown]>,
): AuditValues {
  return Object.fromEntries(
    Array.from(
      entries,
      (
        [key, value],
      ) => [key, value === undefined || value === null ? null : String(value)],
    ),
  );
}

export function byName<T extends { readonly name: string }>(
  items: readonly T[],
): Map<string, T> {
  return new Map(items.map((item) => [item.name, item]));
}

/** One change for each result among a topic's partitions: usually a single one. */
export function* byResult<
  P extends { readonly partitionIndex: number; readonly errorCode?: number },
>(
  resource: string,
  partitions: readonly P[],
  values: {
    readonly before?: (partition: P) => unknown;
    readonly after?: (partition: P) => unknown;
  },
): Iterable<Change> {
  for (
    const [errorCode, same] of Map.groupBy(
      partitions,
      ({ errorCode }) => errorCode,
    )
  ) {
    const [before, after] = [values.before, values.after].map((of) =>
      of && valuesOf(same.map((each) => [each.partitionIndex, of(each)]))
    );
    yield { resource, before, after, errorCode };
  }
}

/** Finds what a request has asked for one partition. */
export function requested<P extends { readonly partitionIndex: number }>(
  topics: readonly {
    readonly name: string;
    readonly partitions: readonly P[];
  }[],
): (
  topic: string,
  partition: { readonly partitionIndex: number },
) => P | undefined {
  const all = new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map((each) => [`${name}-${each.partitionIndex}`, each])
    ),
  );
  return (topic, { partitionIndex }) => all.get(`${topic}-${partitionIndex}`);
}
