// Contexts: groups of subjects with schema ids of their own. `:.staging:orders-value` is the subject
// `orders-value` in the context `.staging`.
//
// Source: Confluent's documentation, "Schema Contexts".

import type { SchemaJson } from "./registry.ts";

export const DEFAULT_CONTEXT = ".";

const QUALIFIER = /^:(\.[^:]*):/;

export function contextOf(subject: string | null): string {
  return QUALIFIER.exec(subject ?? "")?.[1] ?? DEFAULT_CONTEXT;
}

export function withoutContext(subject: string): string {
  return subject.replace(QUALIFIER, "");
}

/** Removes the qualifier of the default context: `:.:orders-value` is `orders-value`. */
export function unqualified(subject: string): string {
  return subject.replace(/^:\.:/, "");
}

/** Puts a subject into a context, unless it names one itself. */
export function inContext(subject: string, context: string): string {
  return context === DEFAULT_CONTEXT || QUALIFIER.test(subject)
    ? subject
    : `:${context}:${subject}`;
}

/** A reference that names no context is in the context of the schema that has it. */
export function withReferencesIn<T extends SchemaJson>(
  json: T,
  context: string,
): T {
  if (context === DEFAULT_CONTEXT || !json.references) return json;
  const references = json.references.map((each) => ({
    ...each,
    subject: inContext(each.subject, context),
  }));
  return { ...json, references };
}

/** The context that a request selects with the prefix `/contexts/NAME` of its path. */
export function contextOfPath(path: string): string {
  const name = /^\/contexts\/([^/]+)\//.exec(path)?.[1] ?? "";
  return `.${decodeURIComponent(name).replaceAll(/^:?\.?|:$/g, "")}`;
}
