/**
 * Writes an export to a temporary file, so that its length is known before it is sent. The file is unlinked as soon as
 * it is open. The operating system then frees its space when it is closed, even if the process is killed.
 */
import { randomUUID } from "node:crypto";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { type Problem, problem } from "../../../api/http/request/problem.ts";
import { systemErrorCode } from "../../../lib/failure.ts";

/** The maximum size of one temporary export file. A front-end has at most `exportLimits.spooled` such files. */
const fileBytesMax = 1024 ** 3;

const useHttp11Advice = "use HTTP/1.1, which needs no such file (in nginx: proxy_http_version 1.1)";

export interface SpooledExport {
  readonly bytes: number;
  /** A stream of the file's content. The file is closed when the stream ends or is destroyed. */
  readonly content: Readable;
}

/**
 * Writes the texts to a temporary file, holding only one in memory at a time. Returns a `Problem` if the file cannot be
 * written or exceeds `bytesMax`. Rejects if iterating over `texts` throws.
 */
export async function spool(
  texts: AsyncIterable<string>,
  bytesMax: number = fileBytesMax,
): Promise<SpooledExport | Problem> {
  const path = join(tmpdir(), `bazaar-export-${randomUUID()}`);
  let file: FileHandle | undefined;
  let spooled: SpooledExport | undefined;
  try {
    file = await open(path, "wx+", 0o600);
    await unlink(path);
    let bytes = 0;
    for await (const text of texts) {
      bytes += Buffer.byteLength(text);
      if (bytes > bytesMax) return exportTooLargeProblem(bytesMax);
      await file.appendFile(text);
    }
    spooled = { bytes, content: file.createReadStream({ start: 0 }) };
    return spooled;
  } catch (error) {
    if (!(error instanceof Error && "syscall" in error)) throw error;
    return problem(
      "unavailable",
      `Over HTTP/1.0 an export is first written to a temporary file, and that failed (${systemErrorCode(error)}). Give the market a writable TMPDIR with more free space, or ${useHttp11Advice}.`,
    );
  } finally {
    if (spooled === undefined) await file?.close();
  }
}

function exportTooLargeProblem(bytesMax: number): Problem {
  return problem(
    { reason: "out-of-range", status: 422 },
    `Over HTTP/1.0 an export is first written to a temporary file, and this export exceeds the limit of ${bytesMax} bytes. Export a shorter period with since and until, or ${useHttp11Advice}.`,
  );
}
