import { type JSONPath, type JSONVisitor, visit } from "jsonc-parser";

export type DecodedText =
  | { readonly ok: true; readonly text: string }
  /** `problem` completes a sentence that begins with the file's name, and says what to do. */
  | { readonly ok: false; readonly problem: string };

type Encoding = "utf-8" | "utf-16le" | "utf-16be" | "utf-32";

/**
 * Detects the encoding by the byte order mark or, without one, by the zero bytes of the first characters: JSON begins
 * with ASCII characters.
 */
function detectEncoding([a, b, c, d]: Uint8Array): Encoding {
  if (a === 0 && b === 0) return "utf-32";
  if (b === 0 && d === 0 && a !== undefined) return c === 0 ? "utf-32" : "utf-16le";
  if (a === 0xff && b === 0xfe) return c === 0 && d === 0 ? "utf-32" : "utf-16le";
  return (a === 0xfe && b === 0xff) || (a === 0 && c === 0) ? "utf-16be" : "utf-8";
}

/** Describes the first byte that is not valid UTF-8, such as "the byte 0xE4 in line 2". */
function describeInvalidByte(bytes: Uint8Array): string {
  const repaired = Buffer.from(Buffer.from(bytes).toString());
  const firstChange = repaired.findIndex((byte, i) => byte !== bytes[i]);
  // Decoding has replaced the invalid bytes by U+FFFD, whose first bytes may equal theirs.
  const at = repaired.lastIndexOf("\ufffd", firstChange);
  const line = repaired.toString("utf8", 0, at).split("\n").length;
  return `the byte 0x${bytes[at]?.toString(16).toUpperCase()} in line ${line}`;
}

export function decodeTextFile(bytes: Uint8Array): DecodedText {
  const encoding = detectEncoding(bytes);
  if (encoding === "utf-32") return { ok: false, problem: "is in UTF-32. Save the file as UTF-8." };
  try {
    return { ok: true, text: new TextDecoder(encoding, { fatal: true }).decode(bytes) };
  } catch {
    const problem =
      encoding === "utf-8"
        ? `is not UTF-8: ${describeInvalidByte(bytes)} belongs to another encoding, such as Windows-1252. Save the file as UTF-8.`
        : "is invalid UTF-16: a character is incomplete. Save the file as UTF-8.";
    return { ok: false, problem };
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
