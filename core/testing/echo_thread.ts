// A thread for tests: returns each message, and dies on the message "throw".

import { connectToMainThread } from "../platform/host/deno/worker.ts";

const post = connectToMainThread<unknown, unknown>((message) => {
  if (message === "throw") throw new Error("planted");
  post(message);
});
