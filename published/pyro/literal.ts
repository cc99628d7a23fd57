/** Python literals as serpent, PyRO's default serializer, writes them. They are parsed as data, and never evaluated. */
import { DecodeError } from "../../src/lib/bytes.ts";

/** `values` counts keys too. It bounds the memory, because a value can take thirty times the space of its text. */
export const literalLimits = { characters: 128 * 1024 * 1024, values: 16_000_000, depth: 64 } as const;

/** Items that Python receives as a tuple instead of a list. */
export class Tuple {
  readonly items: readonly unknown[];

  constructor(items: readonly unknown[]) {
    this.items = items;
  }
}

const constants = Object.entries({ None: null, True: true, False: false });
const numberPattern = /[-+]?(?:(?:\d+\.\d*|\.\d+)(?:e[-+]?\d+)?|\d+e[-+]?\d+|0+|[1-9]\d*)/iy;
const commentPattern = /#[^\r\n]*/y;
const plainTextPatterns = { "'": /[^'\\\r\n\0]*/y, '"': /[^"\\\r\n\0]*/y };
/** `\N{NAME}` is missing, because it needs Unicode's table of names and serpent never writes it. */
const escapePattern =
  /\\(?:[0-7]{1,3}|x[\da-fA-F]{2}|u[\da-fA-F]{4}|U00(?:0[\da-fA-F]|10)[\da-fA-F]{4}|\r\n|[^xuUN\0])/y;
const escapes: Readonly<Record<string, string>> = {
  ...{ a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" },
  ...{ "\\": "\\", "'": "'", '"': '"', "\n": "", "\r": "", "\r\n": "" },
};
/** An object that has ever had this index keeps its integer keys in a hash table. */
const sparseIndex = 2 ** 30;

/** Decodes what follows a backslash. Python keeps the backslash of an unknown escape. */
function decodeEscape(code: string): string {
  if (/^[0-7]/.test(code)) return String.fromCodePoint(Number.parseInt(code, 8));
  if (/^[xuU]/.test(code)) return String.fromCodePoint(Number.parseInt(code.slice(1), 16));
  return escapes[code] ?? `\\${code}`;
}

/**
 * Parses a literal in linear time. A dict becomes an object with text keys, and a tuple, list or set an array. Integers
 * beyond 2^53 are rounded, as in JSON. Throws `DecodeError` beyond the limits, and for anything else, including bytes,
 * complex numbers, and tuples as keys.
 */
export function parseLiteral(
  text: string,
  limits: Readonly<Record<keyof typeof literalLimits, number>> = literalLimits,
): unknown {
  let at = 0;
  let values = 0;

  function fail(expected: string): never {
    const found = at < text.length ? JSON.stringify(text.slice(at, at + 20)) : "the end";
    throw new DecodeError(`expected ${expected} at offset ${at} of the Python literal, but found ${found}`);
  }

  function match(pattern: RegExp): string {
    const start = at;
    pattern.lastIndex = start;
    if (pattern.test(text)) at = pattern.lastIndex;
    return text.slice(start, at);
  }

  function peek(): string | undefined {
    for (;;) {
      const next = text[at];
      if (next === "#") match(commentPattern);
      else if (next === " " || next === "\n" || next === "\r" || next === "\t") at++;
      else return next;
    }
  }

  function take(character: string): boolean {
    if (peek() !== character) return false;
    at++;
    return true;
  }

  function hasNextItem(closing: string): boolean {
    if (take(",")) return !take(closing);
    return take(closing) ? false : fail(`"," or "${closing}"`);
  }

  function countValue(): void {
    if (++values > limits.values) fail(`at most ${limits.values} values and escapes`);
  }

  function readText(quote: "'" | '"'): string {
    at++;
    let result = match(plainTextPatterns[quote]);
    while (text[at] === "\\") {
      countValue();
      const sequence = match(escapePattern) || fail("a supported escape");
      result += decodeEscape(sequence.slice(1)) + match(plainTextPatterns[quote]);
    }
    if (text[at] !== quote) fail("a closing quote");
    at++;
    return result;
  }

  function readDict(firstKey: unknown, depth: number): unknown {
    const dict: Record<string, unknown> = {};
    let isSparse = false;
    for (let key = firstKey, count = 1; ; key = readValue(depth), count++) {
      if (typeof key === "object" && key !== null) fail("a text or a number as the key");
      if (!take(":")) fail('":"');
      if (!isSparse && Number(key) > 2 * count) {
        // Otherwise V8 would allocate an array of 12 kB for the eight characters of `{1000:0}`.
        dict[sparseIndex] = null;
        delete dict[sparseIndex];
        isSparse = true;
      }
      // An own property hides the inherited setter, which would change the prototype.
      if (key === "__proto__")
        Object.defineProperty(dict, key, { writable: true, enumerable: true, configurable: true });
      dict[typeof key === "number" ? key : String(key)] = readValue(depth);
      if (!hasNextItem("}")) break;
    }
    return dict.__class__ === "float" && dict.value === "nan" ? Number.NaN : dict;
  }

  function readCollection(closing: string, depth: number): unknown {
    if (depth > limits.depth) fail(`at most ${limits.depth} levels of nesting`);
    at++;
    if (take(closing)) return closing === "}" ? {} : [];
    const first = readValue(depth);
    if (closing === "}" && peek() === ":") return readDict(first, depth);
    // Parentheses make a tuple only with a comma.
    if (closing === ")" && take(")")) return first;
    const items = [first];
    while (hasNextItem(closing)) items.push(readValue(depth));
    return items;
  }

  function readValue(depth: number): unknown {
    countValue();
    const next = peek();
    if (next === "'" || next === '"') return readText(next);
    if (next === "(") return readCollection(")", depth + 1);
    if (next === "[") return readCollection("]", depth + 1);
    if (next === "{") return readCollection("}", depth + 1);
    const number = match(numberPattern);
    if (number !== "") return Number(number);
    const [word, value] = constants.find(([each]) => text.startsWith(each, at)) ?? fail("a value");
    at += word.length;
    return value;
  }

  if (text.length > limits.characters) fail(`at most ${limits.characters} characters`);
  const value = readValue(0);
  return peek() === undefined ? value : fail("the end");
}

function writeNumber(value: number): string {
  if (Number.isNaN(value)) return "{'__class__':'float','value':'nan'}";
  if (!Number.isFinite(value)) return value > 0 ? "1e999" : "-1e999";
  if (Object.is(value, -0)) return "-0";
  return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value);
}

/**
 * Writes an array as a list, a `Tuple` as a tuple, and an object or a `Map` as a dict without its undefined fields. A
 * `Map` keeps the type of its keys. Pyro5 turns a dict with the key `__class__` into an instance, so users' text
 * belongs in values, never in keys.
 */
export function writeLiteral(value: unknown): string {
  if (value === null || value === undefined) return "None";
  if (typeof value === "boolean") return value ? "True" : "False";
  if (typeof value === "number") return writeNumber(value);
  // Every escape that `JSON.stringify` writes means the same in Python.
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object") throw new TypeError(`A ${typeof value} has no Python literal.`);
  if (Array.isArray(value)) return `[${value.map(writeLiteral).join(",")}]`;
  if (value instanceof Tuple) return `(${value.items.map((item) => `${writeLiteral(item)},`).join("")})`;
  const fields = (value instanceof Map ? [...value] : Object.entries(value))
    .filter(([, field]) => field !== undefined)
    .map(([key, field]) => `${writeLiteral(key)}:${writeLiteral(field)}`);
  return `{${fields.join(",")}}`;
}
