import { deepStrictEqual } from "node:assert/strict";
import { whileAlone } from "./install_lock.ts";

Deno.test("whileAlone() runs one install at a time", async () => {
  const cache = `${await Deno.makeTempDir()}/new`;
  const logger: string[] = [];
  const install = (name: string) =>
    whileAlone(`${cache}/tool`, async () => {
      logger.push(`${name} begins`);
      await new Promise((done) => setTimeout(done, 20));
      logger.push(`${name} ends`);
      return name;
    });
  const names = await Promise.all([install("a"), install("b")]);
  deepStrictEqual(names, ["a", "b"]);
  const [first, , second] = logger.map((line) => line[0]);
  deepStrictEqual(
    logger,
    [first, second].flatMap((name) => [`${name} begins`, `${name} ends`]),
  );
  await Deno.remove(`${cache}/..`, { recursive: true });
});
