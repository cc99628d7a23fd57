/**
 * Interprets `shop --dialect`, which says what API the server speaks: either the name of a published system, or the
 * path of a JSON mapping file that describes the API.
 */
import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";
import { decodeTextFile, parseJsonText } from "../../src/cli/arguments/json-file.ts";
import { usageFailure } from "../../src/lib/command-line/command-failure.ts";
import { nearest } from "../../src/lib/nearest.ts";
import { dialectNames } from "../../src/protocol/dialects.ts";
import type { DialectChoice } from "../shopper/dialects/all.ts";
import { dialectFromMapping } from "../shopper/dialects/mapped-dialect.ts";
import { parseMapping } from "../shopper/dialects/mapping.ts";
import { replaceControlCharacters } from "../shopper/reply-text.ts";

const maxMappingFileBytes = 64 * 1024;
const maxListedProblems = 20;

export const mappingAdvice =
  "docs/course/your-own-server.md#check-your-own-server shows how to describe a server's API for --dialect FILE.";

async function readMappingFile(path: string): Promise<string> {
  const bytes = await buffer(createReadStream(path, { end: maxMappingFileBytes })).catch((error: Error) => {
    const meant = nearest(path, dialectNames);
    throw usageFailure(
      `--dialect ${path} is neither one of ${dialectNames.join(", ")} nor a file that can be read: ${error.message}.`,
      meant === undefined ? mappingAdvice : `Did you mean --dialect ${meant}?`,
    );
  });
  if (bytes.length > maxMappingFileBytes)
    throw usageFailure(
      `${path} is larger than ${maxMappingFileBytes / 1024} KiB, the limit for a --dialect mapping file.`,
      mappingAdvice,
    );
  const saved = decodeTextFile(bytes);
  if (!saved.ok) throw usageFailure(`${path} ${saved.problem}`);
  return saved.text;
}

/** Returns the chosen dialect. Throws a `CommandFailure` that lists the problems of an invalid mapping file. */
export async function chooseDialect(choice: string): Promise<DialectChoice> {
  const builtin = dialectNames.find((name) => name === choice);
  if (builtin !== undefined) return builtin;
  const read = parseJsonText(await readMappingFile(choice));
  if (!read.ok)
    throw usageFailure(`${choice} is not JSON: ${replaceControlCharacters(read.problem)}.`, mappingAdvice);
  const repeated = read.repeated.map((path) => `${path} appears twice; remove one of them`);
  const parsed = repeated.length > 0 ? repeated : parseMapping(read.value);
  if (!Array.isArray(parsed)) return dialectFromMapping(choice, parsed);
  const lines = parsed.slice(0, maxListedProblems).map((problem) => `  ${replaceControlCharacters(problem)}`);
  throw usageFailure(`${choice} is not a valid mapping:\n${lines.join("\n")}`, mappingAdvice);
}
