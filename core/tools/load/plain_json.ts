// Stops lines or ndjson before their first value, if that is a JSON object and the topic has a schema.
// Sending lines needs only Write, so a user who cannot see the schemas is not stopped.

import { SCHEMAS_TOPIC } from "../../processing/schemas/registry/registry.ts";
import { deniedTopics } from "../access/permissions.ts";
import { BEFORE_CHANGE, notChecked } from "../cli/check_result.ts";
import type { CommandContext } from "../cli/command.ts";
import { confirmHarms, type HarmFlags } from "../cli/harm.ts";
import { withAdminOf } from "../connection/connect.ts";
import { commandRegistryUrls } from "../connection/registry_urls.ts";
import type { RegistryFlags } from "../registry/registry_access.ts";

const OPENING_BRACE = 0x7b;

interface CheckFlags extends HarmFlags, RegistryFlags {
  readonly topic: string;
  readonly input: string;
  readonly exact: boolean;
  readonly encode?: string;
  readonly schema?: string;
  readonly "schema-id"?: number;
}

export class PlainJsonCheck {
  #isDue: boolean;
  readonly #context: CommandContext;
  readonly #config: Map<string, string>;
  readonly #flags: CheckFlags;

  constructor(
    context: CommandContext,
    config: Map<string, string>,
    flags: CheckFlags,
  ) {
    this.#context = context;
    this.#config = config;
    this.#flags = flags;
    // The spellings of kcat (`-i kcat`) and rpk (`--exact`) never ask.
    this.#isDue = (flags.input === "text" || flags.input === "ndjson") &&
      !flags.exact && !flags.yes &&
      (flags.encode ?? flags.schema ?? flags["schema-id"]) === undefined;
  }

  /** Whether `confirm` must run before this value is sent. Only the first value is tested. */
  isSuspect(value: Uint8Array | null): boolean {
    if (!this.#isDue || value === null) return false;
    this.#isDue = false;
    return value[0] === OPENING_BRACE;
  }

  /** @throws If the value needs the topic's schema, and the user does not accept plain JSON. */
  async confirm(place: string): Promise<void> {
    const context = this.#context, subject = `${this.#flags.topic}-value`;
    const exists = await this.#exists(subject).catch((error) => {
      if (context.interrupted.aborted) throw error;
      context.notChecked(
        notChecked(`whether the schema ${subject} exists`, error),
        BEFORE_CHANGE,
      );
      return false;
    });
    if (!exists) return;
    context.note(
      `warning: ${place} is plain JSON, but the topic has the schema ${subject}: ` +
        "--encode value encodes it, and --encode none sends it unchanged",
    );
    await confirmHarms(
      context,
      this.#flags,
      { found: ["write records that consumers cannot decode"], flag: "yes" },
      `${place} was not sent`,
    );
  }

  async #exists(subject: string): Promise<boolean> {
    const context = this.#context, config = this.#config;
    const urls = commandRegistryUrls(
      context,
      this.#flags["schema-registry"],
      config,
    );
    if (urls === null && !await this.#mayReadSchemasTopic()) return false;
    const { findSchema } = await import("./record_encoder.ts");
    return await findSchema(context, config, this.#flags, subject) !== null;
  }

  /** A request that names a hidden topic would cause a denial in the broker's log. A listing does not. */
  #mayReadSchemasTopic(): Promise<boolean> {
    return withAdminOf(
      this.#context,
      this.#config,
      async (admin) =>
        (await admin.listTopics({ includeInternal: true })).some(({ name }) =>
          name === SCHEMAS_TOPIC
        ) && (await deniedTopics(admin, "Read", [SCHEMAS_TOPIC])).size === 0,
    );
  }
}
