// Calls between two threads, in both directions. Arguments and results must survive a
// structured clone.

import type { Post } from "./threads.ts";

/** An error's class as an index into the channel's list, and its properties. */
interface SentError {
  readonly classIndex: number;
  readonly properties: object;
}

export interface ChannelCall {
  readonly id: number;
  readonly name: string;
  readonly args: unknown[];
}

export type ChannelMessage =
  | ChannelCall
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly error: SentError };

export type Methods = Readonly<Record<string, (...args: never[]) => unknown>>;

interface ChannelOptions {
  readonly post: Post<ChannelMessage>;
  /** What the other side may call. */
  readonly methods: Methods;
  /** The errors that keep their class, subclasses first. Both sides need the same list. */
  readonly errorClasses: readonly (new (...args: never[]) => Error)[];
}

/** One end of a channel. `Remote` is the methods of the other end. */
export class CallChannel<Remote extends Methods> {
  readonly #inFlight = new Map<number, PromiseWithResolvers<unknown>>();
  #lastId = 0;
  #closedBy: Error | null = null;

  constructor(private readonly options: ChannelOptions) {}

  call<Name extends keyof Remote & string>(
    name: Name,
    ...args: Parameters<Remote[Name]>
  ): Promise<Awaited<ReturnType<Remote[Name]>>> {
    return this.callWithTransfer([], name, ...args);
  }

  /** @param transfer Memory of the arguments that moves to the other thread. */
  async callWithTransfer<Name extends keyof Remote & string>(
    transfer: ArrayBuffer[],
    name: Name,
    ...args: Parameters<Remote[Name]>
  ): Promise<Awaited<ReturnType<Remote[Name]>>> {
    if (this.#closedBy !== null) throw this.#closedBy;
    const id = ++this.#lastId;
    this.options.post({ id, name, args }, transfer);
    const call = Promise.withResolvers<unknown>();
    this.#inFlight.set(id, call);
    return await call.promise as Awaited<ReturnType<Remote[Name]>>;
  }

  receive(message: ChannelMessage): void {
    if (this.#closedBy !== null) return;
    if ("name" in message) return void this.#serve(message);
    const { resolve, reject } = this.#inFlight.get(message.id)!;
    this.#inFlight.delete(message.id);
    if ("result" in message) return resolve(message.result);
    const { classIndex, properties } = message.error;
    const { prototype } = this.options.errorClasses[classIndex] ?? Error;
    reject(
      Object.assign(Object.setPrototypeOf(new Error(), prototype), properties),
    );
  }

  /** Fails the calls in flight, and all later ones. */
  close(error: Error): void {
    this.#closedBy = error;
    for (const { reject } of this.#inFlight.values()) reject(error);
    this.#inFlight.clear();
  }

  async #serve(
    { id, name, args }: ChannelCall,
  ): Promise<void> {
    const { post, methods, errorClasses } = this.options;
    try {
      post({ id, result: await methods[name](...args as never[]) });
    } catch (error) {
      post({ id, error: toSentError(error as Error, errorClasses) });
    }
  }
}

/** Serves a call on a thread that has only synchronous methods, and makes no calls itself. */
export function replyTo(
  { id, name, args }: ChannelCall,
  { methods, errorClasses }: Omit<ChannelOptions, "post">,
): ChannelMessage {
  try {
    return { id, result: methods[name](...args as never[]) };
  } catch (error) {
    return { id, error: toSentError(error as Error, errorClasses) };
  }
}

function toSentError(
  error: Error,
  errorClasses: ChannelOptions["errorClasses"],
): SentError {
  const { message, stack } = error;
  const classIndex = errorClasses.findIndex((each) => error instanceof each);
  return {
    classIndex,
    properties: { ...classIndex >= 0 && error, message, stack },
  };
}
