// The entry module of the send thread: it sends the slots of a `SendRing`, and never waits
// for a socket. A message asks the main thread to look at the results.

import { connectToMainThread } from "../deno/worker.ts";
import {
  DESCRIPTOR,
  fieldsOf,
  FINISHED,
  IS_ASLEEP,
  SendRing,
  SENT_BYTES,
  SIZE_BYTES,
  slotOf,
  SUBMITTED,
  WANTS_REPORT,
} from "./send_ring.ts";
import { sendAtOnce } from "./socket.ts";

const post = connectToMainThread<SharedArrayBuffer, null>((memory) => {
  const { control, slots } = new SendRing(memory);
  post(null);
  for (let finished = 0;;) {
    if (Atomics.load(control, SUBMITTED) === finished) {
      Atomics.store(control, IS_ASLEEP, 1);
      Atomics.wait(control, SUBMITTED, finished);
      continue;
    }
    const slot = slotOf(finished);
    const at = fieldsOf(slot);
    const sizeBytes = control[at + SIZE_BYTES];
    const sentBytes = control[at + SENT_BYTES] = sendAtOnce(
      control[at + DESCRIPTOR],
      slots[slot],
      true,
      sizeBytes,
    );
    Atomics.store(control, FINISHED, finished = finished + 1 | 0);
    const isWanted = Atomics.load(control, WANTS_REPORT) !== 0;
    if (isWanted) Atomics.store(control, WANTS_REPORT, 0);
    if (isWanted || sentBytes < sizeBytes) post(null);
  }
});
