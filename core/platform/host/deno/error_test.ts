import { equal } from "node:assert/strict";
import { errnoError, hostError } from "./error.ts";

Deno.test("hostError() lowercases a sentence, but not an error code", () => {
  const messageOf = (cause: Error): string => hostError("open", cause).message;
  equal(
    messageOf(new Error("Too many open files (os error 24)")),
    "Cannot open: too many open files",
  );
  equal(messageOf(errnoError(-24)), "Cannot open: EMFILE");
});
