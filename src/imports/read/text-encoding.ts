/**
 * Decodes a text file: by its byte order mark, in the encoding that the user has named, or else as UTF-8. A file does
 * not name its code page, and a wrong one corrupts every name with an accent. So any other file gets a question.
 */

import { isUtf8 } from "node:buffer";
import { setImmediate } from "node:timers/promises";
import { markedEncoding } from "../../lib/byte-order-mark.ts";
import { type Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import { askForEncoding, remedy, saveAsCsvAdvice } from "../findings/remedies.ts";

/** The starts of files that are not text, or not in an encoding of `TextDecoder`. */
const unreadableSignatures = [
  ["\xd0\xcf\x11\xe0", "a workbook of an old Excel (.xls), or one with a password"],
  ["%PDF", "a PDF"],
  ["\x1f\x8b", "compressed; unpack it first"],
  ["\xff\xfe\0\0", "in UTF-32, which is not supported"],
  ["\0\0\xfe\xff", "in UTF-32, which is not supported"],
] as const;

const commonEncodings = {
  "windows-1252": "Western European",
  "windows-1250": "Central European",
  "windows-1254": "Turkish",
  "windows-1251": "Cyrillic",
  macintosh: "Western European on a Mac",
  shift_jis: "Japanese",
  gbk: "Chinese",
} as const;

/** Returns the file's encoding as `TextDecoder` names it. `chosen` is the encoding that the user has named, if any. */
export async function encodingOf(bytes: Uint8Array, chosen: string | undefined): Promise<string | Finding> {
  const start = String.fromCharCode(...bytes.subarray(0, 4));
  const [, kind] = unreadableSignatures.find(([signature]) => start.startsWith(signature)) ?? [];
  if (kind !== undefined) return finding.unreadableFile`The file is ${kind}. ${saveAsCsvAdvice}`;
  const label = markedEncoding(bytes) ?? chosen;
  if (label !== undefined) return resolveLabel(label);
  if (start.includes("\0"))
    return finding.unknownEncoding`The file has zero bytes, as UTF-16 does, but no byte order mark. Save it as CSV UTF-8, or use ${encodingRemedy("utf-16le", "UTF-16")} or ${encodingRemedy("utf-16be", "UTF-16, big-endian")}.`;
  return isUtf8(bytes) ? "utf-8" : await encodingQuestion(bytes);
}

function resolveLabel(label: string): string | Finding {
  try {
    return new TextDecoder(label).encoding;
  } catch {
    return finding.unknownEncoding`There is no encoding ${{ value: label }}. Examples are utf-8, ${Object.keys(commonEncodings).join(", ")}. Use ${askForEncoding}.`;
  }
}

const encodingRemedy = (value: string, label: string): Phrase =>
  remedy(`--encoding ${value} (${label})`, { parameter: "encoding", value, label });

/** Shows the first line that is not UTF-8 as each common encoding reads it, so that the user can pick the right one. */
async function encodingQuestion(bytes: Uint8Array): Promise<Finding> {
  const lineEnd = bytes.includes(0x0a) ? "\n" : "\r";
  let [offset, line] = [0, 1];
  for (const chunk of decodeChunks(bytes, "utf-8")) {
    const [valid = ""] = chunk.split("\ufffd", 1);
    offset += Buffer.byteLength(valid);
    line += valid.split(lineEnd).length - 1;
    if (valid !== chunk) break;
    await setImmediate();
  }
  const start = Math.max(offset - 20, bytes.lastIndexOf(lineEnd.charCodeAt(0), offset) + 1);
  const readings = Object.entries(commonEncodings).map(([encoding, region]) => {
    const [text = ""] = decodeChunks(bytes.subarray(start, offset + 30), encoding);
    return encodingRemedy(encoding, `${region}: ${text.replace(/[\r\n].*/s, "").replace(/\p{Cc}/gu, " ")}`);
  });
  const offers = readings.reduce((list, reading) => phrase`${list}, ${reading}`);
  const question = finding.unknownEncoding`The file is not in UTF-8. In which encoding does this line read right? ${offers}. If in none, use ${askForEncoding}, or save the file as CSV UTF-8.`;
  return question.at(line);
}

/** The size of the chunks in which a file is decoded. */
export const chunkBytes = 64 * 1024;

function* decodeChunks(bytes: Uint8Array, encoding: string): Generator<string, void> {
  const decoder = new TextDecoder(encoding);
  for (let start = 0; start < bytes.length; start += chunkBytes)
    yield decoder.decode(bytes.subarray(start, start + chunkBytes), { stream: true });
  const rest = decoder.decode();
  if (rest) yield rest;
}

/**
 * Unicode normalization takes time that is quadratic in the length of a run of combining marks, so longer runs are
 * cut. No text of an item is that long. U+FF9E and U+FF9F are letters that normalize to combining marks.
 * Invisible characters do not end a run, because they are removed from names.
 */
const combiningMarksMax = 128;
const combiningRunPattern = /[\p{M}\p{Cf}\uff9e\uff9f]{8,}/gu;

/** Yields a file's text in chunks, without its byte order mark. Invalid byte sequences become U+FFFD. */
export function* decodeText(bytes: Uint8Array, encoding: string): Generator<string, void> {
  for (const chunk of decodeChunks(bytes, encoding))
    yield chunk.replace(combiningRunPattern, (run) => run.slice(0, combiningMarksMax).toWellFormed());
}
