// The shared memory through which the main thread passes disk calls to a writer thread.
//
//   control   counters of submitted and finished calls, and two flags
//   slots     a ring of fixed-size call descriptions
//   data      a ring of their paths and bytes
//   error     the failure that the writer has stopped at, as text
//
// Only the main thread writes slots and data, and it reuses them only after the writer
// has counted their call as finished.

import { decodeUtf8Lossy, encodeUtf8, NO_BYTES } from "../../base/bytes.ts";
import { type DiskCall, WRITE_MAX_BYTES } from "../disk_calls.ts";
import { HostError, type HostErrorKind } from "../host.ts";
import { sharedBytes } from "./shared_bytes.ts";

/** Indexes into `control`. The counters wrap around. */
export const SUBMITTED = 0;
/** Changes whenever the writer has something new to handle. */
export const WAKE_UPS = 1;
export const IS_CLOSED = 2;
/** The fields that the writer changes are in another cache line. */
export const FINISHED = 16;
/** Changes whenever the main thread has something new to handle. */
export const REPORTS = 17;
/** Not 0 while the writer has stopped at a failure. */
export const ERROR_BYTES = 18;

const CONTROL_BYTES = 128;
const SLOT_COUNT = 4096;
const SLOT_FIELDS = 6;
const SLOTS_BYTES = SLOT_COUNT * SLOT_FIELDS * 8;
const ERROR_MAX_BYTES = 16 * 1024;
const DATA_BYTES = 4 * WRITE_MAX_BYTES;

const KINDS: readonly DiskCall["kind"][] = [
  "append",
  "write",
  "truncate",
  "create",
  "secret",
  "close",
  "rename",
  "remove",
  "removeTree",
  "makeDirectory",
  "setModified",
];
const APPEND = 0;

/** Fields of a slot. Its data is the path, then the bytes or the second path. */
const [KIND, FILE_ID, NUMBER, START, PATH_BYTES, END] = [0, 1, 2, 3, 4, 5];

export class DiskRing {
  readonly memory: SharedArrayBuffer;
  readonly control: Int32Array;
  readonly #slots: Float64Array;
  readonly #error: Uint8Array;
  readonly #data: Uint8Array;

  constructor(
    memory = new SharedArrayBuffer(
      CONTROL_BYTES + SLOTS_BYTES + ERROR_MAX_BYTES + DATA_BYTES,
    ),
  ) {
    const errorAt = CONTROL_BYTES + SLOTS_BYTES;
    this.memory = memory;
    this.control = new Int32Array(memory, 0, CONTROL_BYTES / 4);
    this.#slots = new Float64Array(memory, CONTROL_BYTES, SLOTS_BYTES / 8);
    this.#error = new Uint8Array(memory, errorAt, ERROR_MAX_BYTES);
    this.#data = sharedBytes(memory, errorAt + ERROR_MAX_BYTES);
  }

  /**
   * Stores the call with a number, and points its `bytes` to the stored copy.
   *
   * @param oldest The number of the first call whose memory is still in use.
   * @returns False if it does not fit.
   */
  put(call: DiskCall, number: number, oldest: number): boolean {
    const path = call.path === "" ? NO_BYTES : encodeUtf8(call.path);
    const hasBytes = call.kind === "append" || call.kind === "write";
    const rest = hasBytes
      ? call.bytes
      : call.kind === "rename"
      ? encodeUtf8(call.to)
      : NO_BYTES;
    const start = this.#allocate(path.length + rest.length, number, oldest);
    if (start < 0) return false;
    const restAt = start + path.length;
    const end = restAt + rest.length;
    if (path.length > 0) this.#data.set(path, start);
    this.#data.set(rest, restAt);
    if (hasBytes) call.bytes = this.#data.subarray(restAt, end);
    const slots = this.#slots;
    const at = slotOf(number);
    slots[at + KIND] = KINDS.indexOf(call.kind);
    slots[at + FILE_ID] = "fileId" in call ? call.fileId : 0;
    slots[at + NUMBER] = numberOf(call);
    slots[at + START] = start;
    slots[at + PATH_BYTES] = path.length;
    slots[at + END] = end;
    return true;
  }

  /**
   * Reads the call with a number, merged with the adjacent appends before `endNumber`.
   *
   * @returns The call, and how many stored calls it covers.
   */
  get(number: number, endNumber: number): { call: DiskCall; count: number } {
    const slots = this.#slots;
    const at = slotOf(number);
    const kind = KINDS[slots[at + KIND]];
    const fileId = slots[at + FILE_ID];
    const value = slots[at + NUMBER];
    const restAt = slots[at + START] + slots[at + PATH_BYTES];
    const path = this.#text(slots[at + START], restAt);
    let end = slots[at + END];
    let count = 1;
    switch (kind) {
      case "append":
      case "write": {
        for (
          ;
          kind === "append" && (number + count | 0) !== endNumber;
          count++
        ) {
          const next = slotOf(number + count);
          const isAdjacent = slots[next + KIND] === APPEND &&
            slots[next + FILE_ID] === fileId &&
            slots[next + START] === end && slots[next + PATH_BYTES] === 0 &&
            slots[next + NUMBER] === value + end - restAt;
          if (!isAdjacent || end - restAt >= MERGED_MAX_BYTES) break;
          end = slots[next + END];
        }
        const bytes = this.#data.subarray(restAt, end);
        return { call: { kind, fileId, path, position: value, bytes }, count };
      }
      case "truncate":
        return { call: { kind, fileId, path, sizeBytes: value }, count };
      case "rename":
        return { call: { kind, path, to: this.#text(restAt, end) }, count };
      case "setModified":
        return { call: { kind, path, modifiedMs: value }, count };
      default:
        return { call: { kind, fileId, path } as DiskCall, count };
    }
  }

  /** Publishes a failure. */
  putError({ kind, message }: HostError): void {
    const bytes = encodeUtf8(`${kind} ${message}`).subarray(0, ERROR_MAX_BYTES);
    this.#error.set(bytes);
    Atomics.store(this.control, ERROR_BYTES, bytes.length);
  }

  /** The failure that the writer has stopped at; `null` if it has not. */
  getError(): HostError | null {
    const sizeBytes = Atomics.load(this.control, ERROR_BYTES);
    if (sizeBytes === 0) return null;
    const text = decodeUtf8Lossy(this.#error.slice(0, sizeBytes));
    const space = text.indexOf(" ");
    const kind = text.slice(0, space) as HostErrorKind;
    return new HostError(kind, text.slice(space + 1));
  }

  /** Wakes the threads that wait for `WAKE_UPS` or `REPORTS` to change. */
  signal(index: number): void {
    Atomics.add(this.control, index, 1);
    Atomics.notify(this.control, index);
  }

  /** @returns Where the data starts; -1 if there is no space. */
  #allocate(sizeBytes: number, number: number, oldest: number): number {
    // An empty ring starts over, so that a light load touches few pages.
    if (number === oldest) return 0;
    if ((number - oldest | 0) >= SLOT_COUNT) return -1;
    const head = this.#slots[slotOf(number - 1) + END];
    const tail = this.#slots[slotOf(oldest) + START];
    if (head < tail) return head + sizeBytes < tail ? head : -1;
    if (head + sizeBytes <= DATA_BYTES) return head;
    return sizeBytes < tail ? 0 : -1;
  }

  #text(start: number, end: number): string {
    return start === end ? "" : decodeUtf8Lossy(this.#data.slice(start, end));
  }
}

/** Larger writes gain nothing from a merge, and it would delay the first one's acknowledgement. */
const MERGED_MAX_BYTES = 64 * 1024;

function slotOf(number: number): number {
  return (number & (SLOT_COUNT - 1)) * SLOT_FIELDS;
}

function numberOf(call: DiskCall): number {
  switch (call.kind) {
    case "append":
    case "write":
      return call.position;
    case "truncate":
      return call.sizeBytes;
    case "setModified":
      return call.modifiedMs;
    default:
      return 0;
  }
}
