// Recognizes the code that reads a consumer's iterator. The iterator protocol does not say
// whether a record is finished, nor who awaits `close`, so this looks at the call stack.

import type { AsyncLocalStorage } from "node:async_hooks";
import {
  callStack,
  isRuntimeFrame,
  type StackFrame,
} from "../../platform/base/call_stack.ts";

/** `Readable.from` and `ReadableStream`, in Node, Deno and the package readable-stream. */
const STREAM_FILE =
  /internal[\\/](streams[\\/]from|webstreams[\\/])|^ext:deno_web(idl\/|\/06_streams)/;
/** The functions with which `pipeline` feeds a stream. */
const STREAM_PUMP = /^pumpTo(Node|Web)$/;

/** The reader whose loop body the running code belongs to. */
let bodies: AsyncLocalStorage<LoopReader> | undefined;

export class LoopReader {
  /** Whether the records go into a stream, directly or through generators. */
  readonly isStream: boolean;
  /** The function that contains the loop. */
  readonly #owner: StackFrame | undefined;
  /** How many calls of `next` remain until the body is marked; 0 if it need not be. */
  #unmarkedCount = 0;

  /** @param frames The callers of the first `next`. */
  constructor(frames: readonly StackFrame[]) {
    const first = frames.find((frame) =>
      isRuntimeFrame(frame) || isStreamFrame(frame)
    );
    this.isStream = first !== undefined && isStreamFrame(first);
    this.#owner = frames[0];
    if (this.#owner?.id !== "") return;
    // A function that is still calling the owner would inherit the mark.
    const hasCaller = frames.slice(1).some((frame) =>
      !frame.isAsync && !isRuntimeFrame(frame)
    );
    this.#unmarkedCount = hasCaller ? 2 : 1;
  }

  /** Call it within each `next`. It marks the body of a loop whose function has no id. */
  noteNext(): void {
    if (this.#unmarkedCount === 0 || --this.#unmarkedCount > 0) return;
    bodies ??= new (process.getBuiltinModule("node:async_hooks"))
      .AsyncLocalStorage();
    bodies.enterWith(this);
  }

  /** Whether the loop body awaits the caller. Call it after an `await`. */
  awaitsCaller(): boolean {
    const owner = this.#owner;
    if (owner === undefined) return false;
    return (owner.id !== "" || bodies?.getStore() === this) &&
      callStack().some(({ file, id, isAsync }) =>
        isAsync && file === owner.file && id === owner.id
      );
  }
}

function isStreamFrame({ file, name }: StackFrame): boolean {
  return STREAM_FILE.test(file) || STREAM_PUMP.test(name);
}
