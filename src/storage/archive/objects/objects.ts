/**
 * The interface to an archive's storage: small objects stored under keys, as in S3. Keys consist of letters, digits,
 * `-`, `.` and `/`. Every method rejects with `ArchiveFailure` if it fails. objects.test-support.ts tests this
 * contract.
 */
import { OperatingFailure } from "../../../lib/failure.ts";

export interface ObjectStorage {
  /**
   * Stores an object, and resolves when it is durable. Readers see the whole object or none. Replaces an object with
   * the same key.
   */
  put(key: string, bytes: Uint8Array): Promise<void>;
  get(key: string): Promise<Uint8Array>;
  /** Deletes an object. It is no error if the object does not exist. */
  delete(key: string): Promise<void>;
  /**
   * Lists the keys at any depth below `folder` that sort after the key `after`, in ascending order. `folder` must end
   * with `/`.
   */
  list(folder: string, after?: string): AsyncIterable<string>;
  /** Lists the names of the top-level folders. */
  folders(): Promise<readonly string[]>;
}

/**
 * - `missing`: the storage has answered that there is no such object, or that the archive's directory does not exist.
 * - `forbidden`: the storage denies access. That lasts until an operator changes permissions or credentials.
 * - `unavailable`: any other failure, such as a timeout or throttling. It says nothing about the object.
 */
export type FailureReason = "missing" | "forbidden" | "unavailable";

/** The storage is unreachable, or has refused a request. Its contents may still be intact. */
export class ArchiveFailure extends OperatingFailure {
  readonly reason: FailureReason;

  constructor(message: string, cause?: unknown, reason: FailureReason = "unavailable") {
    super("storage", message, { cause });
    this.reason = reason;
  }

  get isMissing(): boolean {
    return this.reason === "missing";
  }
}

/** Returns a view of the objects below `folder`, with keys relative to that folder. */
export function objectsInFolder(objects: ObjectStorage, folder: string): Omit<ObjectStorage, "folders"> {
  return {
    put: (key, bytes) => objects.put(folder + key, bytes),
    get: (key) => objects.get(folder + key),
    delete: (key) => objects.delete(folder + key),
    async *list(inner, after = "") {
      for await (const key of objects.list(folder + inner, folder + after)) yield key.slice(folder.length);
    },
  };
}

/** The objects in one market's folder of the archive. */
export type MarketObjects = ReturnType<typeof objectsInFolder>;

/** Reads an object. Returns `undefined` if it does not exist. */
export function getIfPresent(
  objects: Pick<ObjectStorage, "get">,
  key: string,
): Promise<Uint8Array | undefined> {
  return objects.get(key).catch((error: unknown) => {
    if (error instanceof ArchiveFailure && error.isMissing) return undefined;
    throw error;
  });
}

/** Whether the object exists and contains exactly these bytes. */
export async function hasSameContent(
  objects: Pick<ObjectStorage, "get">,
  key: string,
  bytes: Uint8Array,
): Promise<boolean> {
  const stored = await getIfPresent(objects, key);
  return stored !== undefined && Buffer.compare(stored, bytes) === 0;
}

/** Writes an object and reads it back. If the bytes differ, tries once more, and then throws `ArchiveFailure`. */
export async function putVerified(
  objects: Pick<ObjectStorage, "put" | "get">,
  key: string,
  bytes: Uint8Array,
): Promise<void> {
  for (let attempt = 0; attempt < 2; attempt++) {
    await objects.put(key, bytes);
    if (await hasSameContent(objects, key, bytes)) return;
  }
  throw new ArchiveFailure(
    `${key} could not be stored in two attempts: when read back, the file was missing or had different contents`,
  );
}

export async function listKeys(
  objects: Pick<ObjectStorage, "list">,
  folder: string,
  after?: string,
): Promise<string[]> {
  const keys: string[] = [];
  for await (const key of objects.list(folder, after)) keys.push(key);
  return keys;
}
