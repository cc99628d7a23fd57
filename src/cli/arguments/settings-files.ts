/** Reads settings files, and the files that hold one secret each. This module is loaded only if there is such a file. */
import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";
import { type Node, type ParseError, parseTree } from "jsonc-parser";
import { CommandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteForMessage } from "../../lib/command-line/flags.ts";
import { trimSecret } from "../../lib/command-line/secret-reader.ts";
import { envVariableOf, secretVariables } from "../../lib/command-line/setting.ts";
import { nearest } from "../../lib/nearest.ts";
import { decodeTextFile } from "./json-file.ts";

/** Settings that no longer exist. A stored file may still have them. */
const withdrawnSettings = ["import-similar", "import-locations", "import-surplus"];

const fileBytesMax = 64 * 1024;

/** Reads a small text file. `subject` describes the file at the start of error messages. */
async function readText(path: string, subject: string): Promise<string> {
  // Reads at most `fileBytesMax` + 1 bytes, because the path may name an endless device such as /dev/zero.
  const bytes = await buffer(createReadStream(path, { end: fileBytesMax })).catch((error: Error) => {
    throw usageFailure(`${subject} cannot be read: ${error.message.replace(/, \w+(?: '.*')?$/s, "")}.`);
  });
  if (bytes.length > fileBytesMax)
    throw usageFailure(
      `${subject} has more than ${fileBytesMax / 1024} KiB. Check that the path is correct.`,
    );
  const saved = decodeTextFile(bytes);
  if (!saved.ok) throw usageFailure(`${subject} ${saved.problem}`);
  return saved.text;
}

/**
 * Reads the secret for the variable `name` from a file. Errors omit the path, because a user may have given the secret
 * as the path.
 */
export async function readSecret(name: string, path: string): Promise<string> {
  const subject = `The file that ${name}_FILE names`;
  const secret = trimSecret(name, await readText(path, subject));
  if (secret === "")
    throw usageFailure(`${subject} is empty.`, `Write the secret into it, or unset ${name}_FILE.`);
  if (/[\0\r\n]/.test(secret))
    throw usageFailure(`${subject} is not one line of text.`, "It must contain the secret and nothing else.");
  return secret;
}

export interface SettingsFileEntry {
  /** The setting's value. Numbers and booleans are converted to text. */
  readonly value: string | readonly string[];
  readonly line: number;
}

const formatHint = 'Write one JSON object, such as { "port": 8000, "access": "shop" }.';

const linesBefore = (text: string, offset: number): readonly string[] =>
  text.slice(0, offset).split(/\r\n?|\n/);

/** Parses the top-level properties of a settings file. Errors do not quote the file, which may contain a password. */
function parseTopLevelProperties(path: string, text: string): readonly Node[] {
  if (text.trim() === "") throw usageFailure(`${path} is empty.`, formatHint);
  const errors: ParseError[] = [];
  let root: Node | undefined;
  try {
    root = parseTree(text, errors, { allowTrailingComma: true });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw usageFailure(`${path} is nested too deeply.`, formatHint);
  }
  const [first] = errors;
  if (first !== undefined) {
    const lines = linesBefore(text, first.offset);
    const place = `line ${lines.length} column ${(lines.at(-1)?.length ?? 0) + 1}`;
    throw usageFailure(
      `${path} is not JSON at ${place}.`,
      formatHint,
      'Keys and strings need straight double quotes, backslashes must be doubled, and comments begin with "//".',
    );
  }
  if (root?.type !== "object") throw usageFailure(`${path} must contain a JSON object.`, formatHint);
  return root.children ?? [];
}

function adviceForUnknownKey(key: string, keys: readonly string[]): string {
  const plain = key
    .replace(/([a-z])([A-Z])/g, "$1-$2")
    .toLowerCase()
    .replaceAll("_", "-")
    .replace(/^(--|bazaar-)/, "");
  const secret = secretVariables.find((name) =>
    [envVariableOf(name), envVariableOf(name.replace(/^BAZAAR_/, ""))].includes(
      envVariableOf(plain.replace(/-file$/, "")),
    ),
  );
  if (secret !== undefined) return `Secrets are not kept in this file: set ${secret} or ${secret}_FILE.`;
  const suggestion = nearest(plain.slice(0, 80), keys);
  return suggestion === undefined ? `The keys are ${keys.join(", ")}.` : `Did you mean "${suggestion}"?`;
}

const isScalar = ({ type }: Node): boolean => type === "string" || type === "number" || type === "boolean";
const scalarToText = ({ value }: Node): string => String(value).trim();

/**
 * Reads only `data` from a settings file. Commands such as `down` must work while the file has a mistake, so this
 * tolerates unknown keys and syntax errors. Returns the problem as text if the file may have a `data` that cannot be read.
 */
export async function readDataSetting(
  path: string,
): Promise<{ readonly value: string; readonly line: number } | string | undefined> {
  try {
    const text = await readText(path, path);
    const errors: ParseError[] = [];
    const properties = parseTree(text, errors, { allowTrailingComma: true })?.children ?? [];
    const [node, ...repeated] = properties.flatMap(({ type, children: [name, value] = [] }) =>
      type === "property" && name?.value === "data" ? (value ?? []) : [],
    );
    if (repeated.length > 0) return `The setting "data" appears twice in ${path}.`;
    const isMisread = ({ offset, length }: Node): boolean =>
      errors.some((error) => error.offset >= offset && error.offset < offset + length);
    if (node !== undefined && isScalar(node) && !isMisread(node))
      return { value: scalarToText(node), line: linesBefore(text, node.offset).length };
    const isUnreadable = errors.length > 0 || (node !== undefined && node.type !== "null");
    return isUnreadable ? `The setting "data" cannot be read from ${path}.` : undefined;
  } catch (error) {
    // `RangeError` means that the file is nested too deeply.
    if (!(error instanceof CommandFailure || error instanceof RangeError)) throw error;
    return error instanceof CommandFailure ? error.message : `${path} is nested too deeply.`;
  }
}

/**
 * Reads the entries of a settings file, skipping `null` values and withdrawn settings. Throws `CommandFailure` if the
 * file is invalid or has another key that is not in `keys`.
 */
export async function readSettingsFile(
  path: string,
  origin: string,
  keys: readonly string[],
): Promise<ReadonlyMap<string, SettingsFileEntry>> {
  const text = await readText(path, `${path}, which ${origin} names,`);
  const entries = new Map<string, SettingsFileEntry>();
  const seen = new Set<string>();
  for (const { offset, children: [name, node] = [] } of parseTopLevelProperties(path, text)) {
    const key = String(name?.value);
    if (withdrawnSettings.includes(key)) continue;
    const line = linesBefore(text, offset).length;
    const subject = `${quoteForMessage(key)} in ${path}, line ${line},`;
    if (!keys.includes(key))
      throw usageFailure(`${subject} is not a setting.`, adviceForUnknownKey(key, keys));
    if (seen.has(key)) throw usageFailure(`${subject} appears twice.`, "Remove one of them.");
    seen.add(key);
    if (node === undefined || node.type === "null") continue;
    const list = node.type === "array" ? (node.children ?? []) : undefined;
    if (!(list ?? [node]).every(isScalar))
      throw usageFailure(`${subject} must be a string, a number, true, false, or a list of strings.`);
    const value = list?.map(scalarToText) ?? scalarToText(node);
    // Catches Windows paths written with single backslashes: JSON reads \t in "C:\temp" as a control character, and
    // likewise the other escapes.
    if (/\p{Cc}/u.test(`${value}`))
      throw usageFailure(
        `${subject} has a control character.`,
        "Remove it. In JSON, backslashes must be doubled.",
      );
    entries.set(key, { value, line });
  }
  return entries;
}
