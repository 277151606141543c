// Provides the console's page. A packaged kq has it in `globalThis.KQ_PAGE`, which the
// build generates from here; from source it is bundled on first request.

import {
  concatBytes,
  decodeUtf8Lossy,
  encodeBase64,
} from "../../base/bytes.ts";
import { HostError } from "../host.ts";
import type { Page } from "../page.ts";

const STYLES = ["frame", "forms", "cards", "tables"];

let building: Promise<Page> | null = null;

/** @throws {HostError} If the source cannot be bundled. */
export function builtPage(): Promise<Page> {
  const packed = (globalThis as { KQ_PAGE?: Page }).KQ_PAGE;
  if (packed !== undefined) return Promise.resolve(packed);
  return building ??= build().catch((error) => {
    building = null;
    throw new HostError(
      "other",
      `Cannot bundle the console's page: ${error.message}`,
    );
  });
}

async function build(): Promise<Page> {
  const folder = new URL("../../../../page/", import.meta.url);
  const read = (name: string) => Deno.readFile(new URL(name, folder));
  const { gzipSync } = process.getBuiltinModule("node:zlib");
  const file = (type: string, bytes: Uint8Array) => ({
    type: `${type};charset=utf-8`,
    gzipped: encodeBase64(gzipSync(bytes, { level: 9 })),
  });
  return {
    "/": file("text/html", await read("page.html")),
    "/page.css": file(
      "text/css",
      concatBytes(
        await Promise.all(STYLES.map((name) => read(`styles/${name}.css`))),
      ),
    ),
    "/icon.svg": file("image/svg+xml", await read("icon.svg")),
    "/page.js": file("text/javascript", await bundled(folder)),
  };
}

async function bundled(folder: URL): Promise<Uint8Array> {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [
      "bundle",
      "--quiet",
      "--frozen",
      "--platform=browser",
      "--minify",
      "page.tsx",
    ],
    cwd: folder,
    env: { NO_COLOR: "1" },
  }).output();
  if (!success) throw new Error(decodeUtf8Lossy(stderr).trim());
  return stdout;
}
