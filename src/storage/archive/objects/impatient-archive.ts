/** Opens an archive with short timeouts, so that a starting market does not wait long for an archive that is down. */
import { within } from "../../../lib/waiting.ts";
import { isUrl, openArchive } from "./location.ts";
import { ArchiveFailure, type Objects } from "./objects.ts";

/** A server or a mount that is silent for this long counts as unreachable. */
const responseTimeoutMs = 10_000;
/** A brief failure of S3 must not let a market start unchecked. */
const retries = { forMs: 4_000, attempts: 1 } as const;

/**
 * Opens an archive with short timeouts. After one request has timed out, all others fail at once. Throws as
 * `openArchive` does.
 */
export function openArchiveWithTimeout(location: string): Objects {
  const storage = openArchive(location, process.env, retries);
  let isSilent = false;
  let previous: Promise<unknown> = Promise.resolve();
  const inTime = <Result>(request: () => Promise<Result>): Promise<Result> => {
    const answered = previous.then(async () => {
      const result = isSilent ? "late" : await within(responseTimeoutMs, request());
      if (result !== "late") return result;
      isSilent = true;
      throw new ArchiveFailure(`no answer within ${responseTimeoutMs / 1_000} s`);
    });
    // Each request to a mount that hangs blocks one of Node's four threads for file I/O, so requests to a directory run
    // one at a time.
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
