// All that `kq sql` prints: on standard output, and in the file of SPOOL.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import type { CommandContext } from "../cli/command.ts";
import { printable } from "../cli/formats/rows.ts";
import type { File } from "../../platform/host/host.ts";
import { terminalWidth } from "../../platform/host/node/prompt.ts";
import type { Listing } from "../../processing/sql/engine/listings.ts";
import {
  type Field,
  type Row,
  STRING,
} from "../../processing/values/sql_type.ts";
import {
  dashedList,
  type Paper,
  rowPrinter,
  type SqlOutput,
} from "./printer.ts";
import { UsageError } from "../cli/usage_error.ts";

export class SqlScreen implements Paper {
  columnWidth = 0;
  wraps = true;
  readonly #context: CommandContext;
  #spooled: File | null = null;
  #hasParquet = false;

  /**
   * @param rowLimit A query ends after this many rows.
   * @param parquetTo See `ParquetOutput.open`.
   */
  constructor(
    context: CommandContext,
    public output: SqlOutput,
    readonly rowLimit = Infinity,
    private readonly parquetTo?: string,
  ) {
    this.#context = context;
  }

  get width(): number {
    return this.#context.out.isTerminal ? terminalWidth() : Infinity;
  }

  get isJson(): boolean {
    return /json$/i.test(this.output);
  }

  spool(path: string | null): void {
    this.#spooled?.close();
    this.#spooled = null;
    if (path === null) return;
    const { disk } = this.#context.host;
    this.#spooled = disk.open(
      path,
      disk.stat(path) === null ? "create" : "write",
    );
  }

  /** Writes to the SPOOL file only. */
  record(text: string): void {
    this.#spooled?.writeAt(encodeUtf8(text), this.#spooled.size());
  }

  async clear(): Promise<void> {
    const { out, process } = this.#context;
    await out.flush();
    // `out` may escape control characters.
    await process.writeStdout(encodeUtf8("\x1b[H\x1b[2J"));
  }

  text(text: string): Promise<void> {
    this.record(text);
    return this.#context.out.text(text);
  }

  async lines(lines: readonly string[]): Promise<void> {
    if (this.output === "parquet") {
      return lines.forEach((line) => this.#context.note(printable(line)));
    }
    await this.text(lines.map((line) => `${printable(line)}\n`).join(""));
    await this.#context.out.flush();
  }

  /** Prints output other than rows, as JSON if that is requested. */
  document(json: unknown, lines: readonly string[]): Promise<void> {
    return this.lines(this.isJson ? [JSON.stringify(json)] : lines);
  }

  async list(listing: Listing): Promise<void> {
    if (this.output === "TABULAR" || this.output === "parquet") {
      return await this.lines(dashedList(listing));
    }

    const printer = rowPrinter(
      this,
      this.output,
      listing.columns.map((name) => ({ name, type: STRING })),
      this.#context.out.formulas,
    );
    await printer.print(listing.rows.map((row) => [...row]));
    await printer.end();
  }

  /** @throws {UsageError} If Parquet output cannot take this many further queries. */
  checkQueryCount(count: number): void {
    if (count + Number(this.#hasParquet) <= 1) return;
    throw new UsageError(
      "-o parquet takes the rows of one query; run kq sql once for each",
    );
  }

  async rows(
    columns: readonly Field[],
    lists: AsyncIterable<readonly Row[]> | Iterable<readonly Row[]>,
    out: Paper = this,
  ): Promise<void> {
    if (this.output !== "parquet") {
      return await this.#print(
        rowPrinter(out, this.output, columns, this.#context.out.formulas),
        lists,
      );
    }
    this.checkQueryCount(1);
    this.#hasParquet = true;
    const { ParquetOutput } = await import("./parquet_output.ts");
    const output = await ParquetOutput.open(
      this.#context,
      this.parquetTo,
      columns,
    );
    await this.#print(output, lists).finally(() => output.close());
  }

  async #print(
    printer: ReturnType<typeof rowPrinter>,
    lists: AsyncIterable<readonly Row[]> | Iterable<readonly Row[]>,
  ): Promise<void> {
    let leftCount = this.rowLimit;
    for await (const rows of lists) {
      if (rows.length === 0) continue;
      await printer.print(rows.slice(0, leftCount));
      // Flush, because rows may arrive one by one and never fill the buffer.
      await this.#context.out.flush();
      leftCount -= rows.length;
      if (leftCount <= 0) break;
    }
    await printer.end();
  }
}
