/**
 * Opens an .xlsx workbook, which is a zip archive of XML files (*parts*). Each part is streamed to a visitor, so that
 * none is ever in memory as a whole. A workbook that exceeds the size limits is refused.
 */
/// <reference path="./saxen.d.ts" />
import { Parser } from "saxen";
import { type Entry, fromBufferPromise } from "yauzl";
import { workbookLimits } from "./workbook-limits.ts";

/** Thrown when a workbook cannot be imported. The message is a sentence for the user. */
export class WorkbookRefusal extends Error {}

/** Callbacks for the elements and text of an XML document. Names are passed without their namespace prefix. */
export interface XmlVisitor {
  open(name: string, attribute: (name: string) => string | undefined): void;
  text?(text: string): void;
  close?(name: string): void;
}

/** Streams one XML file to `visitor`. Resolves to false if the archive has no such file. */
export type ReadPart = (path: string, visitor: XmlVisitor) => Promise<boolean>;

const localName = (name: string): string => name.slice(name.indexOf(":") + 1);

/**
 * Decodes character references above U+FFFF before the XML parser sees them. The parser truncates them to 16 bits,
 * which would corrupt emoji.
 */
const decodeAstralReferences = (text: string): string =>
  text.replace(/&#([1-9]\d{4,5}|x[1-9a-f][\da-f]{4});/gi, (_, code: string) =>
    // The leading zero turns `x1F600` into the hexadecimal literal `0x1F600`, and does not change a decimal number.
    String.fromCodePoint(Number(`0${code}`)),
  );

export async function openArchive(bytes: Uint8Array): Promise<ReadPart> {
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  // The library need not check the declared sizes, because the bytes that are really unpacked are counted.
  const archive = await fromBufferPromise(file, { validateEntrySizes: false });
  const { parts, unpackedBytes, tokenBytes } = workbookLimits;
  if (archive.entryCount > parts)
    throw new WorkbookRefusal(
      `The workbook is too complex: its .xlsx file contains more than ${parts} internal files. Copy the sheet that you need into a new workbook.`,
    );
  // The names of parts are compared without regard to case (ECMA-376, part 2), and some writers rely on that.
  const entries = new Map<string, Entry>();
  for await (const entry of archive.eachEntry()) entries.set(entry.fileName.toLowerCase(), entry);
  let size = 0;
  const tooLarge = `The workbook is larger than ${unpackedBytes / 2 ** 20} MiB when it is unpacked. Split it into smaller files.`;
  return async (path, visitor) => {
    const entry = entries.get(path.toLowerCase());
    if (entry === undefined) return false;
    if (size + entry.uncompressedSize > unpackedBytes) throw new WorkbookRefusal(tooLarge);
    let sizeAtLastTag = size;
    const parser = new Parser();
    parser.on("openTag", (name, attributes, decode) => {
      sizeAtLastTag = size;
      visitor.open(localName(name), (key) => {
        // Look for the exact name first, and then for the name with a namespace prefix, such as `r:id` for `id`.
        const all = attributes();
        const value = all[key] ?? all[Object.keys(all).find((one) => localName(one) === key) ?? key];
        return value && decode(decodeAstralReferences(value));
      });
    });
    parser.on("text", (text, decode) => visitor.text?.(decode(decodeAstralReferences(text))));
    parser.on("cdata", (text) => visitor.text?.(text));
    parser.on("closeTag", (name) => visitor.close?.(localName(name)));
    const decoder = new TextDecoder();
    for await (const chunk of (await archive.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > unpackedBytes) throw new WorkbookRefusal(tooLarge);
      parser.write(decoder.decode(chunk, { stream: true }));
      // Limit the bytes since the last opening tag, so that one huge text or tag cannot fill the memory.
      if (size - sizeAtLastTag > tokenBytes)
        throw new WorkbookRefusal("The workbook has a text that is too long for a cell.");
    }
    parser.end();
    return true;
  };
}
