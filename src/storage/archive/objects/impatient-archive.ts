/** Opens an archive with short timeouts, so that a starting market does not wait long for an archive that is down. */
import { within } from "../../../lib/waiting.ts";
import { isUrl, openArchive } from "./location.ts";
import { ArchiveFailure, type ObjectStorage } from "./objects.ts";

/** An S3 server or a mounted volume that does not answer for this long counts as unreachable. */
const responseTimeoutMs = 10_000;
/**
 * Retry for a few seconds, so that a brief S3 outage does not make the market start without checking its data against
 * the archive.
 */
const startupRetries = { forMs: 4_000, attempts: 1 } as const;

/**
 * Opens an archive with short timeouts. After one request has timed out, all further requests fail at once. Throws
 * `CommandFailure` if the location or the environment variables are invalid.
 */
export function openArchiveWithTimeout(location: string): ObjectStorage {
  const storage = openArchive(location, process.env, startupRetries);
  let isSilent = false;
  let previous: Promise<unknown> = Promise.resolve();
  const inTime = <Result>(request: () => Promise<Result>): Promise<Result> => {
    const answered = previous.then(async () => {
      const result = isSilent ? "late" : await within(responseTimeoutMs, request());
      if (result !== "late") return result;
      isSilent = true;
      throw new ArchiveFailure(`the archive gave no answer within ${responseTimeoutMs / 1_000} s`);
    });
    // Run requests to a local directory one at a time. If its mount hangs, each request would block one of Node's four
    // threads for file I/O.
    if (!isUrl(location)) previous = answered.catch(() => {});
    return answered;
  };
  return {
    put: (key, bytes) => inTime(() => storage.put(key, bytes)),
    get: (key) => inTime(() => storage.get(key)),
    delete: (key) => inTime(() => storage.delete(key)),
    folders: () => inTime(() => storage.folders()),
    list: (folder, after) => {
      const keys = storage.list(folder, after)[Symbol.asyncIterator]();
      return { [Symbol.asyncIterator]: () => ({ next: () => inTime(() => keys.next()) }) };
    },
  };
}
