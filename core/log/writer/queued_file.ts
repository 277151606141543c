// An open file in a log directory. The main thread reads and syncs it through its own
// descriptor; the writer thread changes it through another.

import {
  type DiskCall,
  WRITE_MAX_BYTES,
} from "../../platform/host/disk_calls.ts";
import {
  type Disk,
  type DiskThread,
  type File,
  HostError,
} from "../../platform/host/host.ts";
import {
  type DirectoryView,
  notFound,
  readAfter,
  sizeAfter,
} from "./directory_view.ts";
import type { DirectoryWriter } from "./directory_writer.ts";
import { QueuedCall } from "./queued_call.ts";
import type { FileNode } from "./file_nodes.ts";

/** What the files of one directory share. */
export interface FileContext {
  readonly disk: Disk;
  readonly writer: DirectoryWriter;
  readonly view: DirectoryView;
}

let lastFileId = 0;

export class QueuedFile implements File {
  readonly path: string;
  readonly #id = ++lastFileId;
  readonly #context: FileContext;
  readonly #node: FileNode;
  readonly #isWritable: boolean;
  /** `null` while the file is yet to be created, and until it is used after that. */
  #local: File | null;
  /** The thread that was asked to open the file, and the call that did so last. */
  #thread: DiskThread | null = null;
  #opening: QueuedCall | null = null;
  #isOpen = true;

  /** @param node Is released by `close`. */
  constructor(
    context: FileContext,
    node: FileNode,
    opened: { path: string; isWritable: boolean; local: File | null },
  ) {
    this.#context = context;
    this.#node = node;
    this.path = opened.path;
    this.#isWritable = opened.isWritable;
    this.#local = opened.local;
  }

  /** Has the thread open the file in a mode that may create it. */
  create(kind: "create" | "secret", isNew: boolean): void {
    const call = { kind, fileId: this.#id, path: this.path };
    const node = isNew ? this.#node : null;
    this.#context.writer.run(this.#noted(new QueuedCall(call, node, isNew)));
    this.#opened();
  }

  size(): number {
    return sizeAfter(this.#node.pending, this.#opened()?.size() ?? 0);
  }

  readAt(target: Uint8Array, position: number): number {
    const { pending } = this.#node;
    const file = this.#opened();
    return file !== null && pending.length === 0
      ? file.readAt(target, position)
      : readAfter(pending, file, target, position);
  }

  writeAt(source: Uint8Array, position: number): void {
    this.#run("write", source, position);
  }

  /** As `writeBehind`, but its log can roll it back after a late failure: `lastQueued` has the result. */
  append(source: Uint8Array, position: number): void {
    this.#queue("append", source, position);
  }

  /** As `writeAt`, but it waits for the result only if the disk may be full. */
  writeBehind(source: Uint8Array, position: number): void {
    this.#queue("write", source, position);
  }

  #run(kind: "write" | "append", source: Uint8Array, position: number): void {
    if (this.#isDirect()) return this.#opened()!.writeAt(source, position);
    for (let at = 0; at < source.length; at += WRITE_MAX_BYTES) {
      this.#context.writer.assertIntact();
      this.#context.writer.run(this.#write(kind, source, position, at));
    }
  }

  #queue(kind: "write" | "append", source: Uint8Array, position: number): void {
    const { writer } = this.#context;
    if (writer.isNearlyFull) return this.#run(kind, source, position);
    this.#assertWritable();
    if (
      writer.thread !== null && writer.directWrites?.begin(source.length) &&
      writer.isIdle
    ) {
      this.#opened()!.writeAt(source, position);
      return writer.directWrites.end();
    }
    if (this.#isDirect()) return this.#opened()!.writeAt(source, position);
    for (let at = 0; at < source.length; at += WRITE_MAX_BYTES) {
      writer.queue(this.#write(kind, source, position, at));
    }
  }

  /** The last queued change of the file's content; `null` if there is none. */
  get lastQueued(): QueuedCall | null {
    if (this.#context.writer.isIdle) return null;
    return this.#node.pending.at(-1) ?? null;
  }

  truncate(sizeBytes: number): void {
    if (this.#isDirect()) return this.#opened()!.truncate(sizeBytes);
    // Most files that are emptied were just created.
    if (sizeBytes === 0 && this.lastQueued === null && this.size() === 0) {
      return;
    }
    const path = this.#pathForThread();
    this.#context.writer.run(
      this.#change({ kind: "truncate", fileId: this.#id, path, sizeBytes }),
    );
  }

  sync(): Promise<void> {
    const last = this.lastQueued ?? this.#node.creation;
    if (last === null) return this.#syncNow();
    // The log deals with a failed append itself, and any other failure is the writer's.
    return last.written.catch(() => {}).then(() => this.#syncNow());
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    const { writer } = this.#context;
    if (this.#thread !== null && this.#thread === writer.thread) {
      const call = { kind: "close", fileId: this.#id, path: "" } as const;
      writer.queue(new QueuedCall(call));
    }
    this.#node.release();
    this.#local?.close();
  }

  async #syncNow(): Promise<void> {
    this.#context.writer.assertIntact();
    const isGone = this.#local === null && this.#node.path === null;
    if (!isGone) await this.#opened()!.sync();
  }

  /** Whether a change bypasses the thread. @throws {HostError} If none is allowed. */
  #isDirect(): boolean {
    const { writer } = this.#context;
    this.#assertWritable();
    // The thread cannot open a file that has no name any more.
    return writer.thread === null ||
      (this.#thread !== writer.thread && this.#node.path === null);
  }

  #write(
    kind: "write" | "append",
    source: Uint8Array,
    position: number,
    at: number,
  ): QueuedCall {
    return this.#change({
      kind,
      fileId: this.#id,
      path: this.#pathForThread(),
      position: position + at,
      bytes: source.length <= WRITE_MAX_BYTES
        ? source
        : source.subarray(at, at + WRITE_MAX_BYTES),
    });
  }

  #change(call: DiskCall): QueuedCall {
    return this.#noted(new QueuedCall(call, this.#node));
  }

  #noted(queued: QueuedCall): QueuedCall {
    if (queued.call.path !== "") {
      this.#thread = this.#context.writer.thread;
      this.#opening = queued;
    }
    return queued;
  }

  #pathForThread(): string {
    // If the call that opens the file fails, no call that relies on it is run.
    const isOpenThere = this.#thread === this.#context.writer.thread &&
      this.#opening?.error === null;
    return isOpenThere ? "" : this.#node.path ?? "";
  }

  /** `null` if the file is yet to be created. */
  #opened(): File | null {
    this.#assertOpen();
    if (this.#local !== null || this.#node.creation !== null) {
      return this.#local;
    }
    const { path } = this.#node;
    if (path === null) throw notFound("open", this.path);
    const { disk, view } = this.#context;
    const mode = this.#isWritable ? "write" : "read";
    return this.#local = view.reach("open", path, (at) => disk.open(at, mode));
  }

  #assertWritable(): void {
    this.#assertOpen();
    this.#context.writer.assertIntact();
    if (this.#isWritable) return;
    throw new HostError(
      "permission",
      `Cannot write "${this.path}": it was opened for reading`,
    );
  }

  #assertOpen(): void {
    if (this.#isOpen) return;
    throw new HostError("closed", `Cannot use "${this.path}": it is closed`);
  }
}
