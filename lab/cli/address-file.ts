/** Reads the file of `--addresses`, for `tier` and `up`. published/programs/addresses.ts describes its format. */
import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";
import { parseAddresses } from "../../published/programs/addresses.ts";
import { decodeTextFile, parseJsonText } from "../../src/cli/arguments/json-file.ts";
import { usageFailure } from "../../src/lib/command-line/command-failure.ts";
import type { CourseAddresses } from "../../src/protocol/course.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";

const fileBytesMax = 64 * 1024;

async function readJson(path: string): Promise<unknown> {
  const bytes = await buffer(createReadStream(path, { end: fileBytesMax })).catch((error: Error) => {
    throw usageFailure(`--addresses ${path} cannot be read: ${error.message}.`);
  });
  if (bytes.length > fileBytesMax)
    throw usageFailure(`${path} is larger than ${fileBytesMax / 1024} KiB, the limit for an address file.`);
  const decoded = decodeTextFile(bytes);
  if (!decoded.ok) throw usageFailure(`${path} ${decoded.problem}`);
  const json = parseJsonText(decoded.text);
  if (!json.ok) throw usageFailure(`${path} is not JSON: ${json.problem}.`);
  const [repeated] = json.repeated;
  if (repeated !== undefined) throw usageFailure(`${repeated} appears twice in ${path}; remove one of them.`);
  return json.value;
}

/** Without a `path`, returns the addresses of the documents. Throws a `CommandFailure` that lists the file's problems. */
export async function readAddressFile(
  path: string | undefined,
  system: DialectName,
  orders: number,
  catalogs?: number,
): Promise<CourseAddresses> {
  const parsed = parseAddresses(path === undefined ? {} : await readJson(path), system, orders, catalogs);
  if (!Array.isArray(parsed)) return parsed;
  const heading =
    path === undefined ? "This market needs --addresses FILE" : `${path} is not a valid address file`;
  throw usageFailure(`${heading}:\n  ${parsed.join("\n  ")}`);
}
