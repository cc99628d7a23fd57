/** Opens an archive for a start, which must not wait long for one that is down. */
import { within } from "../../../lib/waiting.ts";
import { isUrl, openArchive } from "./location.ts";
import { ArchiveFailure, type Objects } from "./objects.ts";

/** A server or a mount that is silent for this long counts as unreachable. */
const answerMs = 10_000;
/** A brief failure of S3 must not let a market start unchecked. */
const retries = { forMs: 4_000, attempts: 1 } as const;

/** After one request has timed out, all others fail at once. Throws as `openArchive` does. */
export function openImpatiently(location: string): Objects {
  const storage = openArchive(location, process.env, retries);
  let isSilent = false;
  let previous: Promise<unknown> = Promise.resolve();
  const inTime = <Result>(request: () => Promise<Result>): Promise<Result> => {
    const answered = previous.then(async () => {
      const result = isSilent ? "late" : await within(answerMs, request());
      if (result !== "late") return result;
      isSilent = true;
      throw new ArchiveFailure(`no answer within ${answerMs / 1_000} s`);
    });
    // Each request to a mount that hangs blocks one of Node's four threads for files, so these requests take turns.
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
