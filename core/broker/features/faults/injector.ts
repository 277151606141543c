// Injects faults by wrapping the rows of the API table. A broker without
// `fault.injection.enable` uses the plain table and never loads this file.

import { encodeHex } from "../../../platform/base/bytes.ts";
import type { BrokerView } from "../../api/broker.ts";
import type {
  ClientConnection,
  HandlerContext,
  ServedApi,
} from "../../api/context.ts";
import type { BrokerConnection } from "../../dispatch/broker_connection.ts";
import { isOfFollower } from "../../quotas/client_throttle.ts";
import { ClassicGroup } from "../../../coordinators/groups/classic/classic_group.ts";
import { leaveGroup } from "../../../coordinators/groups/classic/classic_protocol.ts";
import { rebalanceClassic } from "../../../coordinators/groups/classic/take_step.ts";
import { ReconcilingGroup } from "../../../coordinators/groups/reconciliation/reconciling_group.ts";
import { type Host, sleep } from "../../../platform/host/host.ts";
import {
  FINAL_EPOCH,
  INITIAL_EPOCH,
} from "../../../platform/wire/kafka/fetch_session_epoch.ts";
import {
  apiByKey,
  apiKeys,
  OWN_API_KEY_MIN,
} from "../../../platform/wire/kafka/api_keys.ts";
import {
  ErrorCode,
  type ErrorName,
  KafkaError,
} from "../../../platform/wire/kafka/errors.ts";
import type { FetchRequest } from "../../../platform/wire/kafka/messages/fetch.ts";
import { checkRule, FaultRules, invalid } from "./rules.ts";
import { type Call, errorResponse, hasTopic } from "./topic_errors.ts";
import {
  FAULT_CLIENT_ID,
  type FaultOperation,
  type FaultRule,
} from "./types.ts";

export type BrokerOperation = Extract<FaultOperation, { kind: "broker" }>;

/** The faults of all brokers in one process. */
export class FaultInjector {
  readonly rules = new FaultRules();
  readonly #id: string;
  /** The last request that waits behind a delay: later ones must not overtake it. */
  readonly #delayed = new WeakMap<ClientConnection, Promise<unknown>>();
  readonly #dropped = new WeakSet<ClientConnection>();
  #apiNames: readonly string[] = [];

  /**
   * @param control Stops, starts and pauses brokers; only a test cluster has it.
   * @param brokerIds The brokers of a test cluster, including stopped ones.
   */
  constructor(
    private readonly host: Host,
    private readonly control?: (
      operation: BrokerOperation,
      validateOnly: boolean,
    ) => Promise<void>,
    private readonly brokerIds?: readonly number[],
  ) {
    this.#id = encodeHex(host.randomBytes(8));
  }

  /** @throws {KafkaError} INVALID_REQUEST. */
  add(id: string, rule: FaultRule): void {
    this.rules.add(id, this.#check(rule, this.brokerIds));
  }

  #check(given: FaultRule, brokerIds: readonly number[] | undefined) {
    const rule = checkRule(given, this.#apiNames);
    if (
      rule.broker !== undefined && brokerIds?.includes(rule.broker) === false
    ) {
      invalid(`no broker ${rule.broker}: the ids are ${brokerIds?.join(", ")}`);
    }
    return rule;
  }

  /** Returns the API table with faults. */
  readonly wrap = (apis: readonly ServedApi[]): ServedApi[] => {
    this.#apiNames = apis.filter(({ key }) => key < OWN_API_KEY_MIN)
      .map(({ key }) => apiByKey(key)!.name);
    return apis.map((api) => {
      const { name } = apiByKey(api.key)!;
      if (api.key === apiKeys.InjectFault) {
        return { ...api, handle: (body, call) => this.#operate(body, call) };
      }
      return api.key >= OWN_API_KEY_MIN ? api : {
        ...api,
        handle: (request, context) =>
          this.#handle({ name, api, request, context }),
      };
    });
  };

  async #operate(request: unknown, { broker }: HandlerContext<"groups">) {
    const parsed = parseOperation(request);
    const validateOnly = parsed.kind === "validate";
    const operation = validateOnly ? parsed.operation : parsed;
    if (operation.kind === "add") {
      // An offline broker in another process would never receive the rule.
      const ids = this.brokerIds ?? [...broker.cluster.image.brokers.keys()];
      const rule = this.#check(operation.rule, ids);
      if (!validateOnly) this.rules.add(operation.id, rule);
    } else if (operation.kind === "clear") {
      if (!validateOnly) this.rules.clear(operation.id);
    } else if (operation.kind === "rebalance") {
      const rebalance = rebalanceOf(broker, operation.group);
      if (!validateOnly) rebalance();
    } else if (operation.kind === "broker") {
      if (this.control === undefined) {
        invalid(
          "this broker is not part of `kq run` or `startBroker()`: " +
            "send its process SIGTERM, SIGSTOP or SIGCONT instead",
        );
      }
      await this.control(operation, validateOnly);
    }
    return {
      throttleTimeMs: 0,
      errorCode: 0,
      injectorId: this.#id,
      faults: this.rules.list().map((fault) => JSON.stringify(fault)),
    };
  }

  #handle(call: Call): unknown {
    const { name, api, context: { connection, broker } } = call;
    const clientId = call.context.clientId ?? "";
    const facts = {
      api: name,
      brokerId: broker.brokerId,
      clientId,
      isFromBroker: api.isBetweenBrokers || isOfFollower(api, call.request) ||
        /^broker-\d+$/.test(clientId),
    };
    let rule: FaultRule | null = null;
    if (clientId !== FAULT_CLIENT_ID && this.rules.mayAffect(facts)) {
      if (name === "Fetch") {
        // Incremental fetches do not name their topics: end the session.
        const fetch = call.request as FetchRequest;
        if (![INITIAL_EPOCH, FINAL_EPOCH].includes(fetch.sessionEpoch)) {
          const errorCode = ErrorCode.FETCH_SESSION_ID_NOT_FOUND;
          return { errorCode, responses: [] };
        }
        call = { ...call, request: { ...fetch, sessionEpoch: FINAL_EPOCH } };
      }
      rule = this.rules.take(facts, (topic) => hasTopic(call, topic));
    }
    const delayMs = rule?.when === "before" ? rule.delayMs : 0;
    const earlier = this.#delayed.get(connection);
    if (!delayMs && earlier === undefined) return this.#serve(call, rule);
    const turn = Promise.all([earlier, sleep(this.host.clock, delayMs ?? 0)]);
    this.#delayed.set(connection, turn);
    return turn.then(() => {
      if (this.#delayed.get(connection) === turn) {
        this.#delayed.delete(connection);
      }
      const isOver = this.#dropped.has(connection) ||
        (broker.monitoring.isStopping && !connection.isOpen);
      return isOver ? null : this.#serve(call, rule);
    });
  }

  #serve(call: Call, rule: FaultRule | null): unknown {
    if (rule === null) return call.api.handle(call.request, call.context);
    if (rule.drop && rule.when === "before") return this.#drop(call);
    return this.#serveWithFault(call, rule);
  }

  async #serveWithFault(call: Call, rule: FaultRule): Promise<unknown> {
    const response =
      await (rule.error === undefined
        ? call.api.handle(call.request, call.context)
        : errorResponse(call, rule, {
          errorCode: ErrorCode[rule.error as ErrorName],
          errorMessage: `Injected fault: ${rule.error}`,
        }));
    if (rule.when === "after" && rule.delayMs) {
      await sleep(this.host.clock, rule.delayMs);
    }
    // As in Kafka, an error that has no response (acks=0) closes the connection.
    const mustDrop = rule.drop || (rule.error && response === null);
    return mustDrop ? this.#drop(call) : response;
  }

  #drop({ context: { connection } }: Call): null {
    this.#dropped.add(connection);
    (connection as BrokerConnection).close("injected fault");
    return null;
  }
}

function parseOperation(request: unknown): FaultOperation {
  try {
    const operation = JSON.parse((request as { operation: string }).operation);
    const kinds = ["list", "add", "clear", "rebalance", "broker"];
    const { kind } = operation.kind === "validate"
      ? operation.operation
      : operation;
    if (kinds.includes(kind)) return operation;
  } catch {
    // Reported below.
  }
  return invalid("expected a fault operation as JSON");
}

/** Consumer and streams groups have no group-wide rebalance: their members are fenced and rejoin. */
function rebalanceOf(
  { groups }: BrokerView<"groups">,
  groupId: string,
): () => void {
  const shard = groups.shardOf(groupId);
  const group = shard.state.groups.get(groupId);
  if (group instanceof ClassicGroup && !group.isEmpty) {
    return () =>
      rebalanceClassic(groups, shard, group, "kq fault rebalance requested it");
  }
  if (group instanceof ReconcilingGroup && !group.isEmpty) {
    const members = [...group.members.keys()]
      .map((memberId) => ({ memberId, groupInstanceId: null }));
    return () => leaveGroup(groups, groupId, members);
  }
  const message = `Group ${JSON.stringify(groupId)} has no members`;
  throw new KafkaError("GROUP_ID_NOT_FOUND", message);
}
