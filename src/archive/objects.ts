/**
 * The storage of an archive: small objects under keys, as in S3. Keys consist of letters, digits, `-`, `.` and `/`. All
 * methods reject with `ArchiveFailure`. objects.test-support.ts tests this contract.
 */
import { OperatingFailure } from "../base/failure.ts";

export interface Objects {
  /** Durable when it resolves. Readers see the whole object or none. Replaces an object with the same key. */
  put(key: string, bytes: Uint8Array): Promise<void>;
  get(key: string): Promise<Uint8Array>;
  /** Succeeds also if there is no such object. */
  delete(key: string): Promise<void>;
  /** The keys at any depth below `folder` that are greater than `after`, ascending. A folder ends with `/`. */
  list(folder: string, after?: string): AsyncIterable<string>;
  /** The names of the folders at the top. */
  folders(): Promise<readonly string[]>;
}

/** The storage cannot be reached, or refuses. Its contents may be sound. */
export class ArchiveFailure extends OperatingFailure {
  /** The storage has answered that there is no such object. */
  readonly isMissing: boolean;

  constructor(message: string, cause?: unknown, isMissing = false) {
    super("storage", message, { cause });
    this.isMissing = isMissing;
  }
}

/** The objects below `folder`, with keys relative to it. */
export function within(objects: Objects, folder: string): Omit<Objects, "folders"> {
  return {
    put: (key, bytes) => objects.put(folder + key, bytes),
    get: (key) => objects.get(folder + key),
    delete: (key) => objects.delete(folder + key),
    async *list(inner, after = "") {
      for await (const key of objects.list(folder + inner, folder + after)) yield key.slice(folder.length);
    },
  };
}

/** The objects of one market. */
export type MarketObjects = ReturnType<typeof within>;

export async function keysOf(
  objects: Pick<Objects, "list">,
  folder: string,
  after?: string,
): Promise<string[]> {
  const keys: string[] = [];
  for await (const key of objects.list(folder, after)) keys.push(key);
  return keys;
}
