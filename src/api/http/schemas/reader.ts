/**
 * Building blocks for request schemas, on top of Valibot. One schema provides a value's TypeScript type, its JSON
 * Schema for OpenAPI, its normalised form, and the error message for an invalid value. Types are never coerced,
 * except for two spellings of "none": see `optionalOrNull` and `asFields`.
 */
import * as v from "valibot";
import { describeValue, malformed, type Problem } from "../request/problem.ts";
import { type NamesElsewhere, unknownNameAdvice } from "./unknown-name-advice.ts";

/** A schema that validates an unknown value and produces a `T`. */
export type Reader<T = unknown> = v.GenericSchema<unknown, T>;

/** The schemas of an object's fields, keyed by field name. */
export type Entries = v.ObjectEntries;
export type ValuesOf<E extends Entries> = v.InferOutput<v.ObjectSchema<E, undefined>>;

/** A JSON object in a request's body, not yet validated. */
export type Fields = Readonly<Record<string, unknown>>;

export const optional = v.exactOptional;

export function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns a request's value as an object, if it is one. PHP encodes an empty object as `[]`. */
export function asFields(value: unknown): Fields | undefined {
  if (isFields(value)) return value;
  return Array.isArray(value) && value.length === 0 ? {} : undefined;
}

/**
 * A validation error. `explain` builds its message from the path of the invalid value, such as `lines[0].quantity`. The
 * path is empty for the whole body, which alone is told of the names that the route accepts `elsewhere`. An error that
 * has facts returns a whole problem instead.
 */
export class Invalid {
  readonly explain: (path: string, elsewhere?: NamesElsewhere) => string | Problem;

  constructor(explain: Invalid["explain"]) {
    this.explain = explain;
  }
}

/**
 * Creates a validation error. The message is the field's path followed by `text`, such as "must be a text". An error
 * about the whole body has no path, so `text` must then be a complete sentence.
 */
export const invalid = (text: string): Invalid => new Invalid((path) => `${path} ${text}`.trimStart());

export const mustBe = (what: string, value: unknown): Invalid =>
  invalid(`must be ${what}; got ${describeValue(value)}`);

const fieldPath = (path: string, name: string): string => (path === "" ? name : `${path}.${name}`);

/** The validation error for a required field that is missing. The message says what the field must be. */
export function missingField(name: string, schema: v.GenericSchema): Invalid {
  return new Invalid((path) => {
    const read = readValue(schema, undefined, fieldPath(path, name));
    return "status" in read ? read : `${fieldPath(path, name)} is missing`;
  });
}

type ReadFunction<T> = ((value: unknown) => T | Invalid) & { fieldNames?: readonly string[] };

/**
 * The read function of each schema made by `field`. Enclosing schemas call it directly, because Valibot's pipes would
 * add 5 % to the processor time of each order in a batch.
 */
const readFunctions = new WeakMap<object, ReadFunction<unknown>>();

/** Wraps a member's validation error so that its path starts at the enclosing object or list. */
const prefixErrorPath = (key: string | number, { explain }: Invalid): Invalid =>
  new Invalid((path) => explain(typeof key === "number" ? `${path}[${key}]` : fieldPath(path, key)));

const stopAtFirstIssue = { abortEarly: true } as const;

function getReadFunction<T>(schema: v.GenericSchema<unknown, T>): ReadFunction<T> {
  const byValibot = (value: unknown): T | Invalid => {
    const read = v.safeParse(schema, value, stopAtFirstIssue);
    if (read.success) return read.output;
    const [{ path = [], input, message }] = read.issues;
    const problem = input instanceof Invalid ? input : invalid(message);
    return path
      .map(({ key }) => key as string | number)
      .reduceRight((inner, key) => prefixErrorPath(key, inner), problem);
  };
  return (readFunctions.get(schema) as ReadFunction<T> | undefined) ?? byValibot;
}

/** The names of the fields that a schema accepts. Empty unless it describes an object. */
export const fieldNamesOf = (schema: Reader): readonly string[] => getReadFunction(schema).fieldNames ?? [];

/**
 * Makes a schema from the validation function `read`. `json` is the JSON Schema of what `read` accepts, and may contain
 * other schemas of this module.
 */
export function field<T>(json: Fields, read: ReadFunction<T>): Reader<T> {
  const step = v.rawTransform<unknown, T>(({ dataset, addIssue, NEVER }) => {
    const output = read(dataset.value);
    if (!(output instanceof Invalid)) return output;
    addIssue({ input: output });
    return NEVER;
  });
  const schema = v.pipe(v.unknown(), v.metadata(json), step);
  readFunctions.set(schema, read);
  return schema;
}

/**
 * Returns a schema that passes the output of `schema` through `read`, which converts it or checks it further, for
 * example for a valid combination of fields.
 */
export function convert<T, U>(schema: Reader<T>, read: (value: T) => U | Invalid): Reader<U> {
  const readFirst = getReadFunction(schema);
  const readBoth: ReadFunction<U> = (value) => {
    const first = readFirst(value);
    return first instanceof Invalid ? first : read(first);
  };
  readBoth.fieldNames = fieldNamesOf(schema);
  return field({ extends: schema }, readBoth);
}

/**
 * Adds JSON Schema keywords to the schema's OpenAPI description. A schema with a `title` is published once, as a named
 * component.
 */
export function annotate<T>(schema: Reader<T>, json: Fields): Reader<T> {
  return publishAs(schema, { ...json, extends: schema });
}

/**
 * Returns a schema that validates like `schema`, but appears in OpenAPI as `json`. A test must show that both accept
 * the same values.
 */
export function publishAs<T>(schema: Reader<T>, json: Fields): Reader<T> {
  return field(json, getReadFunction(schema));
}

export const describe = <T>(description: string, schema: Reader<T>): Reader<T> =>
  annotate(schema, { description });

/** The entries that `optionalOrNull` has made. */
const entriesThatIgnoreNull = new WeakSet<object>();

/**
 * An optional field of an `object`, where `null` is read as if the field were absent. Use it only where `null` can mean
 * nothing but "none". A safeguard, a filter or an amount stays `optional`, so that a caller's unset variable cannot
 * drop it. So does a field of a patch, where `null` could mean "remove".
 */
export function optionalOrNull<T>(schema: Reader<T>): v.ExactOptionalSchema<Reader<T>, undefined> {
  const entry = optional(publishAs(schema, { extends: v.nullable(schema), "x-null-is-absent": true }));
  entriesThatIgnoreNull.add(entry);
  return entry;
}

/**
 * The schema of an object with these fields and no others. `what` names the object in error messages, such as "an
 * order".
 */
export function object<const E extends Entries>(what: string, entries: E): Reader<ValuesOf<E>> {
  // Give each field a bit, so that validation can note which fields are present and skip the slow look-up of absent
  // ones. With more than 32 fields, several share a bit.
  const known = new Map(Object.keys(entries).map((name, i) => [name, 1 << i]));
  const required = Object.entries(entries).filter(([, { type }]) => type !== "exact_optional");
  const listed = known.size === 0 ? "there are none" : `known: ${[...known.keys()].join(", ")}`;
  const members = Object.entries(entries).map(([name, schema], i) => {
    const isOptional = v.isOfType("exact_optional", schema);
    return {
      name,
      bit: 1 << i,
      ignoresNull: entriesThatIgnoreNull.has(schema),
      read: getReadFunction((isOptional ? Reflect.get(schema, "wrapped") : schema) as Reader),
    };
  });
  const readObject: ReadFunction<ValuesOf<E>> = (given) => {
    const value = asFields(given);
    if (value === undefined) {
      const shape = `with the fields of ${what} (${listed}); got ${describeValue(given)}`;
      return new Invalid(
        (path) => `${path ? `${path} must be an` : "the body must be a JSON"} object ${shape}`,
      );
    }
    let givenBits = 0;
    // Check for unknown fields first, so that a misspelt field is reported as unknown and not as missing.
    for (const name in value) {
      const bit = known.get(name) ?? 0;
      givenBits |= bit;
      if (bit !== 0) continue;
      return new Invalid((path, elsewhere) => {
        const advice = unknownNameAdvice(name, [...known.keys()], elsewhere);
        return `${describeValue(name)} is not a field of ${path || what}; ${advice}`;
      });
    }
    for (const [name, schema] of required) if (value[name] === undefined) return missingField(name, schema);
    const fields: Record<string, unknown> = {};
    for (const { name, bit, ignoresNull, read } of members) {
      if ((givenBits & bit) === 0 || value[name] === undefined) continue;
      if (ignoresNull && value[name] === null) continue;
      const member = read(value[name]);
      if (member instanceof Invalid) return prefixErrorPath(name, member);
      fields[name] = member;
    }
    return fields as ValuesOf<E>;
  };
  readObject.fieldNames = [...known.keys()];
  return field({ extends: v.strictObject(entries) }, readObject);
}

/**
 * Returns the schema of an array of `min` to `max` elements. `what` is the plural noun for the elements in error
 * messages, such as "lines". The array's length is validated before its elements.
 */
export function list<T>(what: string, member: Reader<T>, max: number, min = 1): Reader<readonly T[]> {
  const read = getReadFunction(member);
  return field({ type: "array", minItems: min, maxItems: max, items: member }, (value) => {
    if (!Array.isArray(value) || value.length < min || value.length > max) {
      const got = Array.isArray(value) ? `${value.length} ${what}` : describeValue(value);
      return invalid(`must be a list of ${min} to ${max.toLocaleString("en-US")} ${what}; got ${got}`);
    }
    const members: T[] = [];
    for (const given of value) {
      const next = read(given);
      if (next instanceof Invalid) return prefixErrorPath(members.length, next);
      members.push(next);
    }
    return members;
  });
}

/** Validates a value against a schema. `name` names the value in messages, and is omitted for a whole body. */
export function readValue<T>(
  schema: v.GenericSchema<unknown, T>,
  value: unknown,
  name = "",
  elsewhere?: NamesElsewhere,
): { readonly value: T } | Problem {
  const read = getReadFunction(schema)(value);
  if (!(read instanceof Invalid)) return { value: read };
  const explained = read.explain(name, elsewhere);
  return typeof explained === "string" ? malformed(explained) : explained;
}
