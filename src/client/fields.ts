/** Reads fields of parsed JSON with a type check. Throws a `MalformedReply` that names the wrong field. */

/** The reply does not conform to the public API. */
export class MalformedReply extends Error {
  override readonly name = "MalformedReply";
}

export type Fields = { readonly [name: string]: unknown };

export type Parser<T> = (value: unknown) => T;

export type FieldParser<T> = (from: Fields, name: string) => T;

/** Checks that a value is a JSON object. `what` describes the value in the error message, such as "an item". */
export function fields(value: unknown, what: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new MalformedReply(`${what} is not an object`);
  }
  return value as Fields;
}

export function integer(from: Fields, name: string): number {
  const value = from[name];
  if (!Number.isSafeInteger(value)) throw new MalformedReply(`"${name}" is not an integer`);
  return value as number;
}

/** Reads a boolean field. An absent field is false. */
export function flag(from: Fields, name: string): boolean {
  return from[name] === true;
}

export function number(from: Fields, name: string): number {
  const value = from[name];
  if (typeof value !== "number") throw new MalformedReply(`"${name}" is not a number`);
  return value;
}

export function text(from: Fields, name: string): string {
  const value = from[name];
  if (typeof value !== "string") throw new MalformedReply(`"${name}" is not a string`);
  return value;
}

/** Reads an enumeration value. Unknown values from a newer service are returned unchanged. */
export function word<Word extends string>(from: Fields, name: string): Word {
  return text(from, name) as Word;
}

export function side(from: Fields, name: string): "buy" | "sell" {
  const value = from[name];
  if (value !== "buy" && value !== "sell") throw new MalformedReply(`"${name}" is neither buy nor sell`);
  return value;
}

export function nested<T>(parse: Parser<T>): FieldParser<T> {
  return (from, name) => parse(from[name]);
}

/** Returns a parser for a list field, which checks each element with `parse`. */
export function each<T>(parse: FieldParser<T>): FieldParser<T[]> {
  return (from, name) => list(from[name], `"${name}"`).map((member) => parse({ [name]: member }, name));
}

/** Looks up a string from a reply in a table. The string is untrusted, so inherited properties are ignored. */
export function entryOf<T>(table: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}

export function textMap(from: Fields, name: string): Record<string, string> {
  const all = fields(from[name], `"${name}"`);
  return Object.fromEntries(Object.keys(all).map((key) => [key, text(all, key)]));
}

export function scalar(from: Fields, name: string): string | number | boolean | null {
  const value = from[name];
  if (value === null || typeof value === "boolean" || typeof value === "number") return value;
  return text(from, name);
}

export function optionalText(from: Fields, name: string): string | undefined {
  const value = from[name];
  return typeof value === "string" ? value : undefined;
}

export function optionalInteger(from: Fields, name: string): number | undefined {
  const value = from[name];
  return Number.isSafeInteger(value) ? (value as number) : undefined;
}

/** Parses each field of `from` that has a parser. Missing fields stay absent. */
export function optionalFields<Parsers extends Record<string, (from: Fields, name: string) => unknown>>(
  from: Fields,
  parsers: Parsers,
): { readonly [Name in keyof Parsers]?: ReturnType<Parsers[Name]> } {
  const found: Record<string, unknown> = {};
  for (const name in parsers) if (from[name] !== undefined) found[name] = parsers[name]?.(from, name);
  return found as { [Name in keyof Parsers]?: ReturnType<Parsers[Name]> };
}

/** The parser of a field that is a list of objects. */
export function listOf<T>(parse: (member: Fields) => T): (from: Fields, name: string) => T[] {
  return (from, name) =>
    list(from[name], `"${name}"`).map((member) => parse(fields(member, `a member of "${name}"`)));
}

export function list(value: unknown, what: string): readonly unknown[] {
  if (!Array.isArray(value)) throw new MalformedReply(`${what} is not a list`);
  return value;
}
