import { strictEqual } from "node:assert/strict";
import { VERSION } from "../../core/platform/base/version.ts";
import { buildVersion } from "./bundle.ts";

Deno.test("only a clean build of a release's tag reports the plain version", () => {
  const release = { hash: "0123abcd", tags: [`v${VERSION}`], changes: "" };
  strictEqual(buildVersion(release), VERSION);
  strictEqual(buildVersion({ ...release, tags: [] }), `${VERSION}+0123abcd`);
  const others = [{}, { tags: [] }, { changes: "a" }, { changes: "b" }]
    .map((each) => buildVersion({ ...release, ...each }));
  strictEqual(new Set(others).size, 4);
});
