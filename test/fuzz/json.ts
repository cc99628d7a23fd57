/**
 * Generates JSON that almost matches a schema. Numbers lie at and just beyond the schema's bounds, and sometimes there
 * is one error, either in a value or in the JSON syntax.
 */
import * as fc from "fast-check";
import { anyCharacter } from "../../src/lib/characters.test-support.ts";
import { mostly } from "./mutations.ts";

type Schema = Readonly<Record<string, unknown>>;

/** Valid but unusual strings, which may expose bugs in the server. */
const awkwardTexts = [
  "",
  " ",
  "\0",
  "a\nb",
  "\u0085",
  "\ud800",
  "\udc00x",
  "cafe\u0301",
  "🦊".repeat(128),
  "x".repeat(129),
  "__proto__",
  "constructor",
  "12",
  "../../etc/passwd",
  "%00%2f",
  "'; DROP TABLE orders; --",
  "\u202e\ufeff\u2028",
  "a".repeat(5_000),
];

const awkwardValues: readonly unknown[] = [
  ...[null, true, false, "1", "", [], [[]], {}, [null], { toString: 1, valueOf: 2 }],
  ...[0, -0, -1, 0.5, 1e21, 1e-7, 2 ** 53, -(2 ** 53), 1_000_001, 1_000_000_000_001, Number.MAX_VALUE],
];

/** Generates arbitrary JSON values, to put where the schema expects another type. */
const anyJsonValue: fc.Arbitrary<unknown> = fc.oneof(
  fc.constantFrom(...awkwardValues),
  fc.constantFrom(...awkwardTexts),
  fc.jsonValue({ maxDepth: 3 }),
);

const numberOrDefault = (schema: Schema, name: string, otherwise: number): number => {
  const value = schema[name];
  return typeof value === "number" ? value : otherwise;
};

function integersForSchema(schema: Schema): fc.Arbitrary<unknown> {
  const min = numberOrDefault(schema, "minimum", 0);
  const max = numberOrDefault(schema, "maximum", 1_000_000);
  return fc.oneof(
    { weight: 12, arbitrary: fc.integer({ min, max: Math.min(max, min + 4) }) },
    { weight: 2, arbitrary: fc.integer({ min, max: Math.min(max, Number.MAX_SAFE_INTEGER) }) },
    { weight: 1, arbitrary: fc.constantFrom(min - 1, min, max, max + 1, max * 2) },
  );
}

function stringsForSchema(schema: Schema, texts: readonly string[]): fc.Arbitrary<unknown> {
  if (Array.isArray(schema.enum)) return fc.constantFrom(...(schema.enum as unknown[]));
  if (schema.format === "date-time") {
    const times = fc.integer({ min: 0, max: 2 ** 42 }).map((ms) => new Date(ms).toISOString());
    return mostly(times, 8, fc.constantFrom(...awkwardTexts));
  }
  return fc.oneof(
    { weight: 14, arbitrary: fc.constantFrom(...texts) },
    { weight: 2, arbitrary: fc.string({ unit: anyCharacter, maxLength: 130 }) },
    { weight: 1, arbitrary: fc.constantFrom(...awkwardTexts) },
  );
}

function objectsForSchema(schema: Schema, texts: readonly string[]): fc.Arbitrary<unknown> {
  if (schema.properties === undefined) {
    const values = valuesForSchema(schema.additionalProperties as Schema, texts);
    return fc.dictionary(stringsForSchema({}, texts) as fc.Arbitrary<string>, values, {
      maxKeys: 3,
      noNullPrototype: true,
    });
  }
  const required = schema.required as readonly string[];
  const properties = Object.entries(schema.properties as Readonly<Record<string, Schema>>);
  const record = fc.record(
    Object.fromEntries(properties.map(([name, property]) => [name, valuesForSchema(property, texts)])),
    { requiredKeys: [...required], noNullPrototype: true },
  );
  const names = fc.constantFrom(...properties.map(([name]) => name), "__proto__", "constructor", "discount");
  const change = fc.tuple(fc.constantFrom("drop", "replace", "add"), names, anyJsonValue);
  const wrong = fc.tuple(record, change).map(([value, [how, name, other]]) => {
    const changed = Object.entries(value).filter(([key]) => how === "add" || key !== name);
    return Object.fromEntries(how === "drop" ? changed : [...changed, [name, other]]);
  });
  return mostly(record, 8, wrong);
}

/** Generates values that usually satisfy `schema`. Most strings are picked from `texts`. */
export function valuesForSchema(schema: Schema, texts: readonly string[]): fc.Arbitrary<unknown> {
  const alternatives = schema.oneOf ?? (schema.allOf as Schema[] | undefined)?.[0]?.anyOf;
  if (Array.isArray(alternatives)) {
    return fc.oneof(...(alternatives as Schema[]).map((one) => valuesForSchema(one, texts)));
  }
  if (Array.isArray(schema.type))
    return fc.oneof(...schema.type.map((type) => valuesForSchema({ ...schema, type }, texts)));
  switch (schema.type) {
    case "null":
      return fc.constant(null);
    case "boolean":
      return fc.boolean();
    case "integer":
      return integersForSchema(schema);
    case "string":
      return stringsForSchema(schema, texts);
    case "array": {
      const items = valuesForSchema(schema.items as Schema, texts);
      const few = fc.array(items, { minLength: numberOrDefault(schema, "minItems", 0), maxLength: 4 });
      const most = numberOrDefault(schema, "maxItems", 4);
      const many = items.map((item) => new Array<unknown>(most <= 100 ? most + 1 : 200).fill(item));
      return mostly(few, 30, many);
    }
    case "object":
      return objectsForSchema(schema, texts);
    default:
      return anyJsonValue;
  }
}

/** A function that introduces one error into a JSON text, at the offset `at` if it needs a position. */
type JsonCorruption = (text: string, at: number) => string | Buffer;

const replaceFirstNumber =
  (other: string): JsonCorruption =>
  (text) =>
    text.replace(/-?\d+(\.\d+)?/, other);

const insertBytes =
  (...bytes: readonly number[]): JsonCorruption =>
  (text, at) => {
    const whole = Buffer.from(text);
    return Buffer.concat([whole.subarray(0, at), Uint8Array.from(bytes), whole.subarray(at)]);
  };

const jsonCorruptions: readonly JsonCorruption[] = [
  (text, at) => text.slice(0, at),
  (text, at) => `${text.slice(0, at)}${text.slice(at + 1)}`,
  (text, at) => `${text.slice(0, at)}\0${text.slice(at)}`,
  (text) => `\ufeff${text}`,
  (text) => `${text}${text}`,
  (text) => text.replace(/^\{/, '{"__proto__":{"quantity":1},'),
  (text) => text.replace(/^\{/, '{"name":"x","quantity":1,'),
  (text) => text.replace(/}$/, ',"quantity":1}'),
  (text) => text.replace(/}$/, ",}"),
  (text) => text.replaceAll('"', "'"),
  (text) => text.replaceAll(",", ",\n\t "),
  ...["1e999", "-1e999", "NaN", "Infinity", "1.0", "1e0", "-0", "0x1", "01"].map(replaceFirstNumber),
  ...["9".repeat(400), "0.30000000000000000000000000000004"].map(replaceFirstNumber),
  (text) => `${"[".repeat(3_000)}${text}${"]".repeat(3_000)}`,
  (text) => `${'{"lines":'.repeat(2_000)}${text}${"}".repeat(2_000)}`,
  (text) => "[".repeat(10_000 + text.length),
  // Invalid UTF-8: half a surrogate pair, an overlong slash, invalid first bytes, a continuation byte.
  insertBytes(0xed, 0xa0, 0x80),
  insertBytes(0xc0, 0xaf),
  insertBytes(0xff),
  insertBytes(0x80),
  insertBytes(0xf5, 0x80, 0x80, 0x80),
];

/** Serialises generated values as JSON, and corrupts one in five of the texts. */
export function jsonBytes(values: fc.Arbitrary<unknown>): fc.Arbitrary<Buffer> {
  const text = values.map((value) => JSON.stringify(value) ?? "");
  const damaged = fc
    .tuple(text, fc.constantFrom(...jsonCorruptions), fc.nat(200))
    .map(([whole, damage, place]) => {
      const changed = damage(whole, place % (whole.length + 1));
      return typeof changed === "string" ? Buffer.from(changed) : changed;
    });
  return mostly(
    text.map((whole) => Buffer.from(whole)),
    4,
    damaged,
  );
}
