// Stops lines or ndjson before their first value that is JSON or blank, if the topic has a schema.
// Sending lines needs only Write, so a user who cannot see the schemas is stopped only if the topic's
// own records have schema ids.

import { undeclaredSchemaId } from "../../processing/schemas/framing.ts";
import { SCHEMAS_TOPIC } from "../../processing/schemas/registry/registry.ts";
import { deniedTopics } from "../access/permissions.ts";
import { BEFORE_CHANGE, notChecked } from "../cli/check_result.ts";
import type { CommandContext } from "../cli/command.ts";
import type { Side } from "../cli/formats/content_types.ts";
import { confirmHarms, type HarmFlags } from "../cli/harm.ts";
import { withAdminOf } from "../connection/connect.ts";
import { commandRegistryUrls } from "../connection/registry_urls.ts";
import type { TopicContents } from "../registry/topic_contents.ts";

const [TAB, CR, SPACE, QUOTE, OPEN_ARRAY, OPEN_OBJECT] = [
  0x09,
  0x0d,
  0x20,
  0x22,
  0x5b,
  0x7b,
];

interface CheckFlags extends HarmFlags {
  readonly topic: string;
  readonly input: string;
  readonly exact: boolean;
  readonly "schema-registry": string | undefined;
}

export class PlainJsonCheck {
  #isDue: boolean;

  /** @param plainSides The sides of the input that nothing declares or encodes. */
  constructor(
    private context: CommandContext,
    private readonly config: Map<string, string>,
    private readonly flags: CheckFlags,
    private readonly contents: TopicContents,
    private readonly plainSides: readonly Side[],
  ) {
    // The spellings of kcat (`-i kcat`) and rpk (`--exact`) never ask.
    this.#isDue = (flags.input === "text" || flags.input === "ndjson") &&
      !flags.exact && !flags.yes && plainSides.includes("value");
  }

  /** Keeps what the user has accepted, and prints further messages in this context. */
  continuedIn(context: CommandContext): this {
    this.context = context;
    return this;
  }

  /** Whether `confirm` must run before this value is sent. That is true at most once. */
  isSuspect(value: Uint8Array | null): boolean {
    if (!this.#isDue || value === null) return false;
    let at = 0;
    while (
      at < value.length &&
      (value[at] === SPACE || value[at] >= TAB && value[at] <= CR)
    ) at++;
    this.#isDue = at < value.length && value[at] !== OPEN_OBJECT &&
      value[at] !== OPEN_ARRAY && value[at] !== QUOTE;
    return !this.#isDue;
  }

  /** @throws If the record needs the topic's schemas, and the user does not accept plain JSON. */
  async confirm(place: string, key: Uint8Array | null): Promise<void> {
    const { context, flags } = this;
    // A dump has its keys as they were stored.
    const candidates = this.plainSides.filter((side) =>
      side === "value" || key !== null && key[0] !== 0
    );
    const sides = await this.#withSubjects(candidates).catch((error) => {
      if (context.interrupted.aborted) throw error;
      context.notChecked(
        notChecked(`whether the schema ${flags.topic}-value exists`, error),
        BEFORE_CHANGE,
      );
      return null;
    });
    if (sides?.length === 0) return;
    if (sides !== null) {
      const subjects = sides.map((side) => `${flags.topic}-${side}`).join(
        " and ",
      );
      context.note(
        `warning: ${place} is not encoded, but the topic has the schema${
          sides.length > 1 ? "s" : ""
        } ${subjects}: ` +
          `--encode ${
            sides.length > 1 ? "both" : sides[0]
          } encodes it, and --encode none sends it unchanged`,
      );
    }
    await confirmHarms(
      context,
      flags,
      { found: ["write records that consumers cannot decode"], flag: "yes" },
      `${place} was not sent`,
    );
  }

  async #withSubjects(sides: readonly Side[]): Promise<Side[]> {
    const { context, config, flags, contents } = this;
    const found: Side[] = [];
    for (
      const side of await mayHaveSubject(context, config, flags, "value")
        ? sides
        : []
    ) {
      if (await contents.of(flags.topic, side) !== null) found.push(side);
    }
    return found;
  }
}

/**
 * Whether a subject is worth looking up: the user may read a registry, or ACLs may hide one whose
 * ids are in the topic's records. In that case, the lookup fails and names the flags to add.
 */
export async function mayHaveSubject(
  context: CommandContext,
  config: Map<string, string>,
  { topic, "schema-registry": url }: Pick<
    CheckFlags,
    "topic" | "schema-registry"
  >,
  side: Side,
): Promise<boolean> {
  if (commandRegistryUrls(context, url, config) !== null) return true;
  return await withAdminOf(context, config, async (admin) => {
    // A request that names a hidden topic would cause a denial in the broker's log. A listing does not.
    const topics = await admin.listTopics({ includeInternal: true });
    if (topics.some(({ name }) => name === SCHEMAS_TOPIC)) {
      const denied = await deniedTopics(admin, "Read", [SCHEMAS_TOPIC]);
      if (denied.size === 0) return true;
    } else if (/^(plaintext)?$/i.test(config.get("security.protocol") ?? "")) {
      // Without authentication, the topic is missing rather than hidden.
      return false;
    }
    const { newestRecords } = await import("./newest_records.ts");
    return (await newestRecords(admin, topic)).some((record) =>
      undeclaredSchemaId(record[side]) !== null
    );
  });
}
