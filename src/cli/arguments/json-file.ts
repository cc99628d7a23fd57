/**
 * Reads JSON files that people write by hand.
 *
 * Editors and spreadsheets save UTF-8 with or without a byte order mark, or UTF-16 with one. Other encodings, such as
 * Windows-1252, cannot be recognised reliably, so they are refused. `JSON.parse` silently takes the last of two fields
 * with the same name, and does not always say where an error is. So `jsonc-parser` goes through the text once more,
 * and finds duplicate fields and the places of errors.
 */
import { type JSONPath, type JSONVisitor, visit } from "jsonc-parser";
import { markedEncoding } from "../../lib/byte-order-mark.ts";

export type DecodedText =
  | { readonly ok: true; readonly text: string }
  /** `problem` completes a sentence that begins with the file's name, and says what to do. */
  | { readonly ok: false; readonly problem: string };

const refusal = (problem: string): DecodedText => ({
  ok: false,
  problem: `${problem}. Save the file as UTF-8.`,
});

/** Reads UTF-8, or the encoding that a byte order mark names. */
export function decodeTextFile(bytes: Uint8Array): DecodedText {
  const encoding = markedEncoding(bytes);
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return text.includes("\0") ? refusal("has zero bytes, as UTF-16 and UTF-32 do") : { ok: true, text };
  } catch {
    const [valid = ""] = new TextDecoder(encoding).decode(bytes).split("\ufffd", 1);
    return refusal(
      `has bytes of another encoding, such as Windows-1252, in line ${valid.split("\n").length}`,
    );
  }
}

export type ParsedJson =
  /** `repeated` is the path of each duplicate field, such as `items[0].price`. */
  | { readonly ok: true; readonly value: unknown; readonly repeated: readonly string[] }
  | { readonly ok: false; readonly problem: string };

/**
 * Runs `visitor` over the JSON text. If the nesting is so deep that the recursive parser overflows the stack, the walk
 * ends silently.
 */
function visitJson(text: string, visitor: JSONVisitor): void {
  try {
    visit(text, visitor, { disallowComments: true });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
}

const formatJsonPath = (path: JSONPath): string =>
  path.map((part, i) => (typeof part === "number" ? `[${part}]` : i === 0 ? part : `.${part}`)).join("");

/** The maximum number of duplicate fields that are reported. */
const duplicateFieldsMax = 1_000;

function findDuplicateFields(text: string): readonly string[] {
  const repeated: string[] = [];
  /** For each JSON object that is still open, the field names seen in it so far. */
  const open: Set<string>[] = [];
  visitJson(text, {
    onObjectBegin: () => void open.push(new Set()),
    onObjectEnd: () => open.pop(),
    onObjectProperty(field, _offset, _length, _line, _column, pathOf) {
      const fields = open.at(-1);
      if (fields?.has(field) && repeated.length < duplicateFieldsMax)
        repeated.push(formatJsonPath([...pathOf(), field]));
      fields?.add(field);
    },
  });
  return repeated;
}

/** Matches a number with a decimal comma, such as `"price": 4,50`. */
const decimalComma = /"[ \t]*:[ \t]*(\d+),(\d+)\s*[,}]/;

function formatLineAndColumn(text: string, offset: number): string {
  const lines = text.slice(0, offset).split("\n");
  return `(line ${lines.length} column ${(lines.at(-1)?.length ?? 0) + 1})`;
}

/**
 * Describes the first token that JSON does not allow, such as an extra punctuation mark, `NaN` or a no-break space.
 */
function describeUnexpectedToken(text: string): string | undefined {
  let end = text.length;
  visitJson(text, {
    onError(_, offset) {
      end = Math.min(end, offset);
    },
  });
  const [part] = /^(?:[\p{L}\p{N}_]+|.)/su.exec(text.slice(end, end + 20)) ?? [];
  if (part === undefined) return undefined;
  const code = (part.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  const shown = /^[\p{Z}\p{C}]/u.test(part) ? `character U+${code}` : JSON.stringify(part);
  return `Unexpected ${shown} ${formatLineAndColumn(text, end)}`;
}

function describeSyntaxError(text: string, error: unknown): string {
  const comma = decimalComma.exec(text);
  if (comma !== null) {
    const [, whole = "", fraction = ""] = comma;
    return `${whole},${fraction} needs a point instead of the comma ${formatLineAndColumn(text, comma.index)}`;
  }
  const problem = error instanceof Error ? error.message : String(error);
  return /\(line \d+ |Unexpected end/.test(problem) ? problem : (describeUnexpectedToken(text) ?? problem);
}

const stringOrComment = /("[^"\\]*(?:\\.[^"\\]*)*")|\/\/[^\r\n]*|\/\*.*?\*\//gs;
const stringOrTrailingComma = /("[^"\\]*(?:\\.[^"\\]*)*")|,(?=\s*[\]}])/gs;

/** Replaces comments and trailing commas by spaces, so that errors keep their lines and columns. */
export function toPlainJson(text: string): string {
  if (!/\/[/*]|,\s*[\]}]/.test(text)) return text;
  const blank = (found: string, string?: string): string => string ?? found.replace(/[^\r\n]/g, " ");
  return text.replace(stringOrComment, blank).replace(stringOrTrailingComma, blank);
}

/** Parses JSON that may have comments and trailing commas, like the settings file. */
export function parseJsonText(written: string): ParsedJson {
  const text = toPlainJson(written);
  try {
    return { ok: true, value: JSON.parse(text), repeated: findDuplicateFields(text) };
  } catch (error) {
    return { ok: false, problem: describeSyntaxError(text, error) };
  }
}
