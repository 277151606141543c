// What the schema commands share: requests to the registry's REST API, and schema files.

import {
  connectionFlags,
  type FlagValues,
  outputFlags,
  type OutputFormat,
} from "../../core/tools/cli/args/flags.ts";
import { registryFlags } from "../../core/tools/cli/args/registry_flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { readText } from "../../core/tools/cli/read_text.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { JsonMap } from "../../core/processing/schemas/exact_json.ts";
import { findRoute } from "../../core/processing/schemas/registry/api_routes.ts";
import type { LogRegistry } from "../../core/processing/schemas/registry/log_registry.ts";
import {
  type Registry,
  SCHEMAS_TOPIC,
} from "../../core/processing/schemas/registry/registry.ts";
import { RegistryError } from "../../core/processing/schemas/registry/registry_rules.ts";
import { HttpRegistry } from "../../core/processing/schemas/registry/http_registry.ts";
import {
  kindOfFile,
  withRegistry,
} from "../../core/tools/registry/registry_access.ts";
import {
  printable,
  printDocument,
  type Row,
} from "../../core/tools/cli/formats/rows.ts";
import { withAdminOf } from "../../core/tools/connection/connect.ts";
import { requireOnTopics } from "../../core/tools/access/permissions.ts";

export const apiFlags = { ...registryFlags, ...connectionFlags } as const;

export const SUBJECT = {
  name: "SUBJECT",
  doc: "The subject, such as orders-value",
};
const SCHEMA_FILE = {
  name: "FILE",
  doc: "An .avsc, .proto or .json (JSON Schema) file; - is standard input",
};

const referenceFlags = {
  reference: {
    kind: "text",
    many: true,
    value: "NAME=SUBJECT:VERSION",
    doc: "A registered schema that the file imports",
  },
} as const;

/** The arguments and flags of the commands that send a schema file. */
export const schemaFileSyntax = {
  args: [SUBJECT, SCHEMA_FILE],
  flags: {
    type: {
      kind: "choice",
      of: ["AVRO", "PROTOBUF", "JSON"],
      doc: "The schema's format (default: by the file name)",
    },
    ...referenceFlags,
    ...outputFlags,
    ...apiFlags,
  },
} as const;

export function subjectPath(subject: string): string {
  return `subjects/${encodeURIComponent(subject)}`;
}

/** Accepts a request such as `GET subjects`, and returns the JSON of the response. */
type CallApi = <T>(request: string, body?: JsonMap) => Promise<T>;

/** Sends requests to the registry, or handles them here if the registry is the topic itself. */
function apiOf(remote: Registry): CallApi {
  return async <T>(request: string, body?: JsonMap) => {
    const [method, target] = request.split(" ");
    if (remote instanceof HttpRegistry) {
      return await remote.request<T>(method, target, body);
    }
    const [path, search] = target.split("?");
    const { route, parts } = findRoute(method, `/${path}`) ?? {};
    if (route === undefined) throw new UsageError("the subject is empty");
    const registry = remote as LogRegistry;
    const query = new URLSearchParams(search);
    return await registry.withState((state) =>
      route[3]({ registry, state, query, body: body ?? {} }, ...parts!)
    ) as T;
  };
}

export function callApi<T>(
  context: CommandContext,
  flags: FlagValues<typeof apiFlags>,
  request: string,
  body?: JsonMap,
): Promise<T> {
  return withApi(context, flags, (call) => call<T>(request, body));
}

export async function withApi<T>(
  context: CommandContext,
  flags: FlagValues<typeof apiFlags> & { readonly "dry-run"?: boolean },
  use: (call: CallApi) => Promise<T>,
): Promise<T> {
  const config = await clientConfig(context, flags);
  return await withRegistry(context, config, flags, async (registry) => {
    // A registry whose topic is hidden would look empty, and find every schema compatible.
    if (!(registry instanceof HttpRegistry)) {
      const operation = flags["dry-run"] ? "Write" : "Read";
      await withAdminOf(
        context,
        config,
        (admin) => requireOnTopics(admin, operation, [SCHEMAS_TOPIC]),
      );
    }
    return await use(apiOf(registry));
  }).catch((error) => {
    if (!(error instanceof RegistryError)) throw error;
    throw new ExitError(
      String(error.code).startsWith("404")
        ? ExitCode.NOT_FOUND
        : ExitCode.REFUSED,
      error.message,
    );
  });
}

export async function schemaOfFile(
  context: CommandContext,
  path: string,
  { type, reference: references }: FlagValues<typeof schemaFileSyntax.flags>,
): Promise<JsonMap> {
  return {
    schemaType: type ?? kindOfFile(path, "--type"),
    schema: await readText(context, path),
    references: references.map((text) => {
      const [, name, subject, version] = /^([^=]+)=(.+):(\d+)$/.exec(text) ??
        [];
      if (name !== undefined) {
        return { name, subject, version: Number(version) };
      }
      throw new UsageError(
        `--reference: expected NAME=SUBJECT:VERSION, got ${text}`,
      );
    }),
  };
}

/** Prints plain lines, or with `-o` a document. */
export async function printResult(
  { out }: CommandContext,
  format: OutputFormat,
  lines: readonly string[],
  document: Row,
): Promise<void> {
  if (format !== "table") return await printDocument(out, format, document);
  for (const line of lines) await out.line(line);
}

interface Verdict {
  readonly is_compatible: boolean;
  readonly messages?: readonly string[];
}

/** Tests a schema file against a subject's versions. */
export async function checkSchemaFile(
  context: CommandContext,
  flags: FlagValues<typeof schemaFileSyntax.flags>,
  subject: string,
  path: string,
): Promise<number> {
  const body = await schemaOfFile(context, path, flags);
  const request = `POST compatibility/${subjectPath(subject)}/versions`;
  const { is_compatible: isCompatible, messages = [] } = await withApi(
    context,
    flags,
    async (call) => {
      // A verbose check would report an invalid schema as an incompatible one.
      const verdict = await call<Verdict>(request, body);
      return verdict.is_compatible
        ? verdict
        : await call<Verdict>(`${request}?verbose=true`, body);
    },
  );
  await printResult(context, flags.output, [
    isCompatible ? "compatible" : "incompatible",
    ...messages.map(printable),
  ], { isCompatible, messages });
  return isCompatible ? ExitCode.DONE : ExitCode.REFUSED;
}
