/**
 * Fills a template with a message's fields, and reads the fields back from what another program has sent. It serves the
 * published systems' routes and files, and the mappings of `bazaar shop`.
 */
import { Each, type Template } from "./wire.ts";

/** The values of placeholders. For a message, they include the fields of its order, item or change. */
export type Fields = Readonly<Record<string, unknown>>;

export interface Placeholder {
  write(fields: Fields): unknown;
  /** Returns the fields that the value gives, or `undefined` if it is missing or wrong. */
  read(value: unknown): Fields | undefined;
  /** What the value looks like inside a text, as a regular expression. By default, it ends where the next fixed text begins. */
  readonly pattern?: string;
}

/** What templates mean. */
export interface Notation {
  placeholder(name: string): Placeholder;
  /** The number of the order in the first row of `columns`. */
  readonly firstNumber?: number;
  /** Set if a list of one element stands for a list of any length, and scalars are compared as texts. */
  readonly isLoose?: true;
  /** A key that is a placeholder stands for its value here, or else for each key that the template does not name. */
  readonly knownKeys?: Fields;
}

const placeholderPattern = /\{([\w*?:-]+)\}/g;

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

/** The name of the placeholder that is the whole template. Its value keeps its JSON type. */
function solePlaceholder(template: unknown): string | undefined {
  const [, name] = typeof template === "string" ? template.split(placeholderPattern) : [];
  return template === `{${name}}` ? name : undefined;
}

export function fillText(
  template: string,
  fields: Fields,
  notation: Notation,
  encode = (text: string): string => text,
): string {
  return template.replace(placeholderPattern, (_, name: string) =>
    encode(String(notation.placeholder(name).write(fields))),
  );
}

export function fill(template: Template, fields: Fields, notation: Notation): unknown {
  const sole = solePlaceholder(template);
  if (sole !== undefined) return notation.placeholder(sole).write(fields);
  if (typeof template === "string") return fillText(template, fields, notation);
  if (template instanceof Each)
    return fillEach(template, fields[template.field] as readonly Fields[], notation);
  if (!isObject(template)) return template;
  if (Array.isArray(template)) return template.map((part: Template) => fill(part, fields, notation));
  const keyOf = (key: string): string => (solePlaceholder(key) ? fillText(key, fields, notation) : key);
  return Object.fromEntries(
    Object.entries(template).map(([key, part]) => [keyOf(key), fill(part, fields, notation)]),
  );
}

function fillEach({ element, form }: Each, rows: readonly Fields[], notation: Notation): unknown {
  if (form !== "columns") {
    const list = rows.map((row) => fill(element, row, notation));
    return form === "array" ? list : { ...list };
  }
  // A row's index is its place in the whole log, and an integer, which an object's key cannot be.
  const column = (cell: Template): ReadonlyMap<number, unknown> =>
    new Map(rows.map((row) => [Number(row.number) - (notation.firstNumber ?? 0), fill(cell, row, notation)]));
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

/** A part of a template, and the part of a value that it must fit. `named` has the key, if that is a placeholder. */
type Part = readonly [key: string, template: Template, value: unknown, named?: Fields];

/** Pairs the parts of a template with those of a value. A group has several pairs if its template is repeated. */
function groupsOf(template: Template, value: unknown, notation: Notation): readonly (readonly Part[])[] {
  if (typeof template !== "object" || template === null || !isObject(value)) return [];
  const repeat = (element: Template, list: readonly unknown[]): Part[][] => [
    list.map((one, i) => [`${i}`, element, one]),
  ];
  if (template instanceof Each) return repeat(template.element, elementsOf(template, value));
  if (notation.isLoose && !hasShape(template, value, notation)) return [];
  if (isRepeated(template, notation)) return repeat(template[0], Object.values(value));
  const own = (key: string): unknown => (Object.hasOwn(value, key) ? value[key] : undefined);
  return Object.entries(template).map(([key, part]) => {
    const name = solePlaceholder(key);
    if (name === undefined) return [[key, part, own(key)]];
    const known = notation.knownKeys?.[name];
    const keys =
      known === undefined
        ? Object.keys(value).filter((one) => !Object.hasOwn(template, one))
        : [String(known)];
    return keys.map((one) => [one, part, own(one), { [name]: one }]);
  });
}

const isRepeated = (template: object, { isLoose }: Notation): template is readonly [Template] =>
  isLoose === true && Array.isArray(template) && template.length === 1;

function hasShape(template: object, value: Fields, notation: Notation): boolean {
  if (isRepeated(template, notation)) return Array.isArray(value);
  if (!Array.isArray(template)) return template instanceof Each || !Array.isArray(value);
  return template.length === value.length && (Array.isArray(value) || !notation.isLoose);
}

/**
 * Returns the fields in `value`, or `undefined` if it does not fit the template. Further keys of an object are ignored.
 * There is one row, unless a list or a key of the template is repeated: then there is one for each combination.
 */
export function matchRows(template: Template, value: unknown, notation: Notation): Fields[] | undefined {
  if (typeof template !== "object" || template === null) {
    const fields = matchScalar(template, value, notation);
    return fields && [fields];
  }
  if (!isObject(value) || !hasShape(template, value, notation)) return undefined;
  let rows: Fields[] = [{}];
  for (const group of groupsOf(template, value, notation)) {
    const found = group.flatMap(([, part, inner, named]) =>
      matchRows(part, inner, notation)?.map((row) => ({ ...row, ...named })),
    );
    if (found.includes(undefined)) return undefined;
    if (template instanceof Each) return [{ [template.field]: found }];
    rows = rows.flatMap((row) => found.map((more) => ({ ...row, ...more })));
  }
  return rows;
}

export const match = (template: Template, value: unknown, notation: Notation): Fields | undefined =>
  matchRows(template, value, notation)?.[0];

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
  notation: Notation,
  isWrong: (fields: Fields) => boolean = () => false,
): Mismatch | undefined {
  for (const [key, part, inner] of groupsOf(template, value, notation).flat()) {
    const mismatch = findMismatch(part, inner, notation, isWrong);
    if (mismatch !== undefined) return { ...mismatch, path: [key, ...mismatch.path] };
  }
  return (matchRows(template, value, notation)?.some(isWrong) ?? true)
    ? { path: [], expected: template, found: value }
    : undefined;
}

function matchScalar(template: Template, value: unknown, notation: Notation): Fields | undefined {
  const { placeholder, isLoose } = notation;
  const sole = solePlaceholder(template);
  if (sole !== undefined) return placeholder(sole).read(value);
  if (template === (isLoose ? (value ?? null) : value) && typeof template !== "string") return {};
  const isText = typeof value === "string" && typeof template === "string";
  if (isLoose ? typeof value === "object" || value === undefined : !isText) return undefined;
  // Fixed texts have the even indexes, and the placeholders' names the odd ones.
  const parts = String(template).split(placeholderPattern);
  const fixed = (i: number): string => (parts[i] ?? "").replace(/[^\w ]/g, "\\$&");
  // Not passing the next fixed text keeps the time linear. The last placeholder takes the rest.
  const upToFixed = (i: number): string => (i === parts.length - 1 ? ".*" : `(?:(?!${fixed(i)}).)*?`);
  const patterns = parts.map((part, i) =>
    i % 2 === 0 ? fixed(i) : `(${placeholder(part).pattern ?? upToFixed(i + 1)})`,
  );
  const values = new RegExp(`^${patterns.join("")}$`, "s").exec(String(value))?.slice(1);
  const read = values?.map((one, i) => placeholder(parts[2 * i + 1] ?? "").read(one));
  return read === undefined || read.includes(undefined) ? undefined : Object.assign({}, ...read);
}

export function placeholdersIn(template: unknown): string[] {
  if (typeof template === "string") return template.split(placeholderPattern).filter((_, i) => i % 2 === 1);
  const entries = isObject(template) ? Object.entries(template) : [];
  return entries.flatMap(([key, part]) => [solePlaceholder(key) ?? [], placeholdersIn(part)].flat());
}
