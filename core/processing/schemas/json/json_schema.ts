// A JSON Schema, checked by ajv.

import type { Ajv, ErrorObject, ValidateFunction } from "ajv";
import { SchemaMismatchError } from "../errors.ts";
import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import {
  exactJsonText,
  isJsonMap,
  jsonShape,
  parseExactJson,
} from "../exact_json.ts";
import libraries from "../libraries.cjs";
import {
  type CodecOptions,
  type Incompatibility,
  type OtherVersions,
  type ParseOptions,
  parseSchemaJson,
  type Schema,
  type SchemaSource,
  type ValidatorOptions,
} from "../schema.ts";
import { JSON_VALUES_MAX, VALUE_DEPTH_MAX } from "../limits.ts";
import { checkPathsLength } from "../schema_size.ts";
import { BoundedWork, useHashedUniqueItems } from "./bounded_work.ts";
import { jsonIncompatibilities } from "./json_compatibility.ts";
import {
  aliasReferences,
  useDecimalMultipleOf,
  withoutIdleNullable,
} from "./standard_keywords.ts";
import { boundCompiler, useLinearDeclarations } from "./bounded_compiler.ts";

export class JsonSchema implements Schema {
  readonly kind = "JSON";
  readonly json: unknown;
  readonly references: ReadonlyMap<string, unknown>;
  readonly #isBounded: boolean;
  #propertyNames: readonly string[] | undefined;

  constructor(
    { text, references }: SchemaSource,
    { isStrict = false, isBounded = false }: ParseOptions = {},
  ) {
    this.#isBounded = isBounded;
    this.json = parseSchemaJson(text, Number);
    this.references = new Map(
      [...references].map((
        [name, other],
      ) => [name, parseSchemaJson(other, Number)]),
    );
    if (!isStrict) return;
    checkPathsLength([this.json, ...this.references.values()]);
    this.#compile();
  }

  #compile(work?: BoundedWork): ValidateFunction {
    const declared = isJsonMap(this.json) ? String(this.json.$schema) : "";
    const draft = /draft-04|2019-09|2020-12/.exec(declared)?.[0] ?? "draft-07";
    const Ajv = libraries.ajv[draft as keyof typeof libraries.ajv]();
    const ajv = new Ajv({
      strict: false,
      validateFormats: false,
      unicodeRegExp: false,
      logger: false,
      inlineRefs: false,
      // Longer lists become loops, so that their code has a constant size.
      loopRequired: 3,
      loopEnum: 10,
      // Both keep the time to compile a wide schema linear.
      allErrors: work === undefined,
      code: {
        optimize: false,
        ...work && { regExp: work.regExp, process: work.process },
      },
      validateSchema: work === undefined,
    });
    useHashedUniqueItems(ajv as Ajv, work);
    useDecimalMultipleOf(ajv, work);
    // After draft 4, `id` is an unknown keyword, and those are allowed.
    if (draft !== "draft-04") ajv.removeKeyword("id");
    work?.install(ajv as Ajv);
    useLinearDeclarations(ajv);
    if (this.#isBounded) boundCompiler(ajv);
    // The draft is chosen above, whichever spelling of its address the schema uses.
    const bare = (json: unknown) =>
      withoutIdleNullable(
        isJsonMap(json)
          ? { ...json, $schema: undefined, $async: undefined }
          : json,
      ) as object;
    for (const [name, json] of this.references) ajv.addSchema(bare(json), name);
    aliasReferences(ajv, [...this.references.keys()], [
      this.json,
      ...this.references.values(),
    ]);
    return ajv.compile(bare(this.json));
  }

  decoder({ style }: CodecOptions): (payload: Uint8Array) => string {
    // SQL checks the text while it reads the columns.
    return style === "sql" ? decodeUtf8 : decodeJson;
  }

  encoder(options?: CodecOptions): (value: unknown) => Uint8Array {
    const compilePattern = options?.compilePattern;
    if (compilePattern !== undefined) {
      const validate = this.validator({ compilePattern });
      return (value) => {
        const payload = encodeUtf8(exactJsonText(value));
        validate(payload);
        return payload;
      };
    }
    const validate = this.#compile();
    return (value) => {
      let text = exactJsonText(value);
      if (validate(JSON.parse(text))) return encodeUtf8(text);
      if (options?.otherVersions) {
        text = this.#withOwnProperties(
          text,
          validate.errors!,
          options.otherVersions,
        );
      }
      check(validate, JSON.parse(text));
      return encodeUtf8(text);
    };
  }

  /** Leaves out the rejected properties that only another version declares. A misspelled name stays. */
  #withOwnProperties(
    text: string,
    errors: readonly ErrorObject[],
    { schemas, onOmitted }: OtherVersions,
  ): string {
    const versions = [...schemas].filter((each) => each instanceof JsonSchema)
      .filter((each) => each.recordName() === this.recordName());
    const value = parseExactJson(text);
    for (const { instancePath, params } of errors) {
      const name = params.additionalProperty ?? params.unevaluatedProperty;
      // Another branch of a union may accept the property.
      const mayFit = this.#declarations(name) > 0 &&
        errors.some(({ keyword }) => /^(any|one)Of$/.test(keyword));
      if (
        mayFit ||
        !versions.some((each) =>
          each.#declarations(name) > this.#declarations(name)
        )
      ) continue;
      const steps = instancePath.split("/").slice(1).map((step) =>
        step.replaceAll("~1", "/").replaceAll("~0", "~")
      );
      delete Object(
        steps.reduce((part, step) => Object(part)[step], value),
      )[name];
      onOmitted(name);
    }
    return exactJsonText(value);
  }

  /** How many objects of the schema declare a property of this name. */
  #declarations(name: string): number {
    this.#propertyNames ??= propertyNames([
      this.json,
      ...this.references.values(),
    ]);
    return this.#propertyNames.filter((each) => each === name).length;
  }

  validator(options: ValidatorOptions): (payload: Uint8Array) => void {
    checkPathsLength([this.json, ...this.references.values()]);
    const work = new BoundedWork(options);
    const validate = this.#compile(work);
    return (payload) => {
      work.begin(payload.length);
      try {
        const text = decodeUtf8(payload);
        const { depth, valueCount } = jsonShape(text);
        if (valueCount > JSON_VALUES_MAX) {
          throw new SchemaMismatchError(
            `it has more than ${JSON_VALUES_MAX} JSON values`,
          );
        }
        if (depth > VALUE_DEPTH_MAX) {
          throw new SchemaMismatchError(
            `the value is nested more than ${VALUE_DEPTH_MAX} levels deep`,
          );
        }
        check(validate, JSON.parse(text));
      } catch (error) {
        if (error instanceof SchemaMismatchError) throw error;
        throw new SchemaMismatchError(
          error instanceof RangeError
            ? "the schema refers to itself in a loop"
            : "it is not JSON in UTF-8",
        );
      }
    };
  }

  recordName(): string {
    return isJsonMap(this.json) ? String(this.json.title ?? "") : "";
  }

  incompatibilities(writer: Schema): Incompatibility[] {
    return jsonIncompatibilities(this, writer as JsonSchema);
  }

  normalForm(): string {
    return exactJsonText(this.json, true);
  }
}

/** @throws {SchemaMismatchError} For other text, such as the rest of a binary key that begins like a schema id. */
function decodeJson(payload: Uint8Array): string {
  const text = decodeUtf8(payload);
  try {
    JSON.parse(text);
  } catch {
    throw new SchemaMismatchError("it is not valid JSON");
  }
  return text;
}

/** @throws {SchemaMismatchError} With the path of the first invalid field. */
function check(validate: ValidateFunction, value: unknown): void {
  if (validate(value)) return;
  const [{ instancePath, message, params }] = validate.errors!;
  const steps = [
    ...instancePath.split("/").slice(1),
    params.additionalProperty ?? params.missingProperty,
  ].filter(Boolean);
  throw steps.reduceRight(
    (error, step) => error.within(step),
    new SchemaMismatchError(String(message)),
  );
}

function propertyNames(json: unknown): string[] {
  if (typeof json !== "object" || json === null) return [];
  const own = isJsonMap(json) && isJsonMap(json.properties)
    ? Object.keys(json.properties)
    : [];
  return [...own, ...Object.values(json).flatMap(propertyNames)];
}
