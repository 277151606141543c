// Assembles the machine code of core/platform/host/linux/crc32c.ts from the comments beside it,
// and compares it with the bytes in that file. It needs GNU as for x86-64.
//
// usage: scripts/deno run -A scripts/generate/crc32c_code.ts [--write]

import { debianTool } from "../harness/install/install.ts";
import { run } from "../packaging/bundle.ts";

const SOURCE = new URL(
  "../../core/platform/host/linux/crc32c.ts",
  import.meta.url,
);
const CODE = /(?<=^const CODE = Uint8Array.of\(\n)[^]*?(?=\n\);)/m;
const BYTES_COLUMN_WIDTH = 60;

/** The bytes of each line, in hexadecimal. */
async function assemble(lines: readonly string[]): Promise<string[]> {
  const work = await Deno.makeTempDir({ prefix: "kq-crc32c-" });
  try {
    const program = [".intel_syntax noprefix", ...lines, ""].join("\n");
    await Deno.writeTextFile(`${work}/code.s`, program);
    const flags = ["--64", "-aln", "--listing-lhs-width=4", "-o", "code.o"];
    const assembler = await debianTool("as", "binutils");
    const listing = await run(assembler, [...flags, "code.s"], { cwd: work });
    return [...listing.matchAll(/^ *\d+ [0-9a-f]{4} ([0-9A-F ]+)\t/gm)]
      .map(([, bytes]) => bytes.replaceAll(" ", "").toLowerCase());
  } finally {
    await Deno.remove(work, { recursive: true });
  }
}

const text = await Deno.readTextFile(SOURCE);
const lines = CODE.exec(text)![0].split("\n").map((line) =>
  line.split("// ")[1]
);
const assembled = await assemble(lines);
const code = lines.map((line, i) =>
  `  ${
    assembled[i].replace(/../g, "0x$&, ").padEnd(BYTES_COLUMN_WIDTH)
  }// ${line}`
).join("\n");
const generated = text.replace(CODE, code);
if (Deno.args.includes("--write")) await Deno.writeTextFile(SOURCE, generated);
else if (generated !== text) {
  console.error(
    "error: the bytes in core/platform/host/linux/crc32c.ts differ from their assembly: run this with --write",
  );
  Deno.exit(1);
}
