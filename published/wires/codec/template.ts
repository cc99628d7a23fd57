/** Fills a template with a message's fields, and reads the fields back from what another tier has sent. */
import { present } from "../../../src/lib/assert.ts";
import { type Fields, type Placeholder, placeholders, type WireContext } from "./placeholders.ts";
import { Each, type Template } from "./wire.ts";

const placeholderPattern = /\{(\w+\??)\}/g;
const placeholder = (name: string): Placeholder => present(placeholders[name], `the placeholder ${name}`);

export const isObject = (value: unknown): value is Fields => typeof value === "object" && value !== null;

/** Returns `undefined` if the text is not JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** JSON with the spaces that Python's `json.dumps` writes. */
export const spacedJson = (value: unknown): string =>
  JSON.stringify(value, undefined, 1).replace(/(,?)\n */g, (_, comma: string) => comma && ", ");

/** The placeholder that is the whole template. Its value keeps its JSON type. */
function solePlaceholder(template: string): Placeholder | undefined {
  return /^\{\w+\??\}$/.test(template) ? placeholder(template.slice(1, -1)) : undefined;
}

export function fillText(
  template: string,
  fields: Fields,
  context: WireContext,
  encode = (text: string): string => text,
): string {
  return template.replace(placeholderPattern, (_, name: string) =>
    encode(String(placeholder(name).write(fields, context))),
  );
}

export function fill(template: Template, fields: Fields, context: WireContext): unknown {
  if (typeof template === "string") {
    const sole = solePlaceholder(template);
    return sole === undefined ? fillText(template, fields, context) : sole.write(fields, context);
  }
  if (template instanceof Each)
    return fillEach(template, fields[template.field] as readonly Fields[], context);
  if (template === null || typeof template === "number") return template;
  if (Array.isArray(template)) return template.map((part: Template) => fill(part, fields, context));
  return Object.fromEntries(
    Object.entries(template).map(([key, part]) => [key, fill(part, fields, context)]),
  );
}

function fillEach({ element, form }: Each, rows: readonly Fields[], context: WireContext): unknown {
  if (form !== "columns") {
    const list = rows.map((row) => fill(element, row, context));
    return form === "array" ? list : { ...list };
  }
  // A row's index is its place in the whole log, and an integer, which an object's key cannot be.
  const column = (cell: Template): ReadonlyMap<number, unknown> =>
    new Map(rows.map((row) => [Number(row.number) - context.wire.firstNumber, fill(cell, row, context)]));
  return Object.fromEntries(Object.entries(element ?? {}).map(([key, cell]) => [key, column(cell)]));
}

/** Returns the elements of a list in the form of `each`. */
function elementsOf({ form }: Each, list: Fields): readonly unknown[] {
  if (form !== "columns") return Object.values(list);
  const cells = Object.entries(list).flatMap(([key, column]) => {
    const entries =
      column instanceof Map ? [...column] : Object.entries(isObject(column) ? column : [column]);
    return entries.map(([index, value]) => ({ index, entry: [key, value] }));
  });
  cells.sort((a, b) => Number(a.index) - Number(b.index));
  const rows = Map.groupBy(cells, ({ index }) => index).values();
  return Array.from(rows, (row) => Object.fromEntries(row.map(({ entry }) => entry)));
}

/** Returns the fields in `value`, or `undefined` if it does not fit the template. Further keys of an object are ignored. */
export function match(template: Template, value: unknown, context: WireContext): Fields | undefined {
  if (typeof template === "string") return matchText(template, value, context);
  if (template === null || typeof template === "number") return template === value ? {} : undefined;
  if (!isObject(value)) return undefined;
  if (template instanceof Each) {
    const list = elementsOf(template, value).map((one) => match(template.element, one, context));
    return list.includes(undefined) ? undefined : { [template.field]: list };
  }
  if (Array.isArray(template) ? template.length !== value.length : Array.isArray(value)) return undefined;
  return joined(Object.entries(template).map(([key, part]) => match(part, value[key], context)));
}

/** Where a value differs from its template. */
export interface Mismatch {
  /** The keys that lead there. */
  readonly path: readonly string[];
  readonly expected: Template;
  readonly found: unknown;
}

/** Finds the first part of `value` that does not fit the template, or that gives fields for which `isWrong` holds. */
export function findMismatch(
  template: Template,
  value: unknown,
  context: WireContext,
  isWrong: (fields: Fields) => boolean,
): Mismatch | undefined {
  for (const [key, part, inner] of partsOf(template, value)) {
    const mismatch = findMismatch(part, inner, context, isWrong);
    if (mismatch !== undefined) return { ...mismatch, path: [key, ...mismatch.path] };
  }
  const fields = match(template, value, context);
  return fields === undefined || isWrong(fields) ? { path: [], expected: template, found: value } : undefined;
}

function partsOf(template: Template, value: unknown): readonly (readonly [string, Template, unknown])[] {
  if (typeof template !== "object" || template === null || !isObject(value)) return [];
  return template instanceof Each
    ? elementsOf(template, value).map((one, i) => [`${i}`, template.element, one])
    : Object.entries(template).map(([key, part]) => [key, part, value[key]]);
}

function matchText(template: string, value: unknown, context: WireContext): Fields | undefined {
  const sole = solePlaceholder(template);
  if (sole !== undefined) return sole.read(value, context);
  if (typeof value !== "string") return undefined;
  // Fixed texts have the even indexes, and the placeholders' names the odd ones.
  const parts = template.split(placeholderPattern);
  const patterns = parts.map((part, i) =>
    i % 2 === 0 ? part.replace(/[^\w ]/g, "\\$&") : `(${placeholder(part).pattern ?? "[\\w.-]+"})`,
  );
  const values = new RegExp(`^${patterns.join("")}$`, "s").exec(value)?.slice(1);
  return values && joined(values.map((one, i) => placeholder(parts[2 * i + 1] ?? "").read(one, context)));
}

function joined(parts: readonly (Fields | undefined)[]): Fields | undefined {
  return parts.includes(undefined) ? undefined : Object.assign({}, ...parts);
}
