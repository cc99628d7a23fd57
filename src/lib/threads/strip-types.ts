/**
 * Strips types from TypeScript and caches the result on disk, beside Node's compile cache. The cache avoids loading
 * Node's WebAssembly type stripper, which takes much of a replica's CPU time and memory at startup.
 */
import { hash } from "node:crypto";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { getCompileCacheDir, stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { withoutWarnings } from "./without-warnings.ts";

/** A cached file begins with the digest of its contents, so that a file truncated by a power failure is detected. */
const digestLength = 64;
const sha256Hex = (text: string): string => hash("sha256", text, "hex");

/** Returns JavaScript with unchanged line numbers. Throws a SyntaxError if the source is not valid TypeScript. */
export function stripTypes(source: string): string {
  const directory = getCompileCacheDir();
  const file = directory === undefined ? undefined : join(directory, `${sha256Hex(source)}.js`);
  const cached = file === undefined ? undefined : readCached(file);
  if (cached !== undefined) return cached;
  const javascript = withoutWarnings(() => stripTypeScriptTypes(source, { mode: "strip" }));
  if (file !== undefined) writeCached(file, javascript);
  return javascript;
}

function readCached(file: string): string | undefined {
  try {
    const text = readFileSync(file, "utf8");
    const javascript = text.slice(digestLength);
    return sha256Hex(javascript) === text.slice(0, digestLength) ? javascript : undefined;
  } catch {
    return undefined;
  }
}

function writeCached(file: string, javascript: string): void {
  const temporary = `${file}.${process.pid}`;
  try {
    writeFileSync(temporary, sha256Hex(javascript) + javascript, { mode: 0o600 });
    renameSync(temporary, file);
  } catch {
    // The disk may be full or read-only. The next process strips the types again.
  }
}
