// A client in another language: a process that reads one JSON request per line on its
// standard input, and responds to each with one JSON line on its output.
//
//   request: {"operation": NAME, "argument": {…}}
//   response: {"result": …} or {"error": TEXT} or {"unsupported": TEXT}

import { LineProcess } from "../../harness/line_process.ts";
import type {
  GroupClient,
  GroupOperationName,
  GroupOperations,
} from "../groups/group_client.ts";
import type {
  TransactionClient,
  TransactionOperationName,
  TransactionOperations,
} from "../transactions/transaction_client.ts";
import {
  type Client,
  type OperationName,
  type Operations,
  UnsupportedError,
} from "./client.ts";

interface Reply {
  readonly result?: unknown;
  readonly error?: string;
  readonly unsupported?: string;
}

/** A client behind a `LineProcess` that implements the operations itself. */
export class WorkerClient implements Client, GroupClient, TransactionClient {
  readonly #process: LineProcess;

  constructor(name: string, command: string, args: readonly string[]) {
    this.#process = new LineProcess(name, command, args);
  }

  async call<Name extends OperationName>(
    operation: Name,
    argument: Operations[Name][0],
  ): Promise<Operations[Name][1]> {
    return await this.#ask(operation, argument) as Operations[Name][1];
  }

  async askGroup<Name extends GroupOperationName>(
    operation: Name,
    argument: GroupOperations[Name][0],
  ): Promise<GroupOperations[Name][1]> {
    return await this.#ask(operation, argument) as GroupOperations[Name][1];
  }

  async askTransaction<Name extends TransactionOperationName>(
    operation: Name,
    argument: TransactionOperations[Name][0],
  ): Promise<TransactionOperations[Name][1]> {
    const response = await this.#ask(operation, argument);
    return response as TransactionOperations[Name][1];
  }

  async #ask(operation: string, argument: unknown): Promise<unknown> {
    const line = await this.#process.ask(
      JSON.stringify({ operation, argument }),
    );
    const reply: Reply = JSON.parse(line);
    if (reply.unsupported !== undefined) {
      throw new UnsupportedError(reply.unsupported);
    }
    if (reply.error !== undefined) throw new Error(reply.error);
    return reply.result;
  }

  close(): Promise<void> {
    return this.#process.close();
  }
}
