/**
 * Reads and writes a full copy of a market in the archive. It is a backup file, split into parts to keep objects small.
 *
 *     copies/ID/part-000000 …           the parts of the backup file
 *     copies/ID/alive-TIME              a heartbeat during writing, so that no other replica begins a copy
 *     copies/ID/of-MARK                 an earlier entry of the copy's history (timelines/marks.ts)
 *     copies/ID/done-INDEX-TIME-BYTES   written last; INDEX is that of the last log entry that the copy includes
 */
import { randomBytes } from "node:crypto";
import type { BackupOutput } from "../../backup/backup-writer.ts";
import { BackupDamaged, type BackupFile, readChunks } from "../../backup/chunks.ts";
import { ArchiveFailure, getIfPresent, listKeys, type MarketObjects, putVerified } from "./objects.ts";
import { ObjectPruned } from "./pruned.ts";

const partBytes = 8 * 1024 * 1024;
const heartbeatMs = 10_000;

/** The objects that make up one full copy of the market, whether or not the copy is complete. */
export interface CopyFolder {
  readonly folder: string;
  /** The folder's object keys in ascending order, so the `done-` marker comes before the `part-` objects. */
  readonly keys: readonly string[];
  /** When the folder was last written to, in Unix milliseconds. */
  readonly atMs: number;
}

export interface FullCopy extends CopyFolder {
  readonly index: number;
  readonly bytes: number;
  /** Set if the copy is no part of the archive, but a backup file that a restore reads in its place. */
  readonly file?: BackupFile;
}

const partKey = (folder: string, part: number): string => `${folder}part-${`${part}`.padStart(6, "0")}`;

export const hasAllParts = ({ folder, keys, bytes }: Omit<FullCopy, "index" | "atMs">): boolean => {
  const there = new Set(keys);
  return Array.from({ length: Math.ceil(bytes / partBytes) }).every((_, i) => there.has(partKey(folder, i)));
};

export const markOfCopy = ({ keys }: Pick<CopyFolder, "keys">): string | undefined =>
  /\/of-(\w{32})$/m.exec(keys.join("\n"))?.[1];

/** Lists the full copies. In the result, `copies` is in ascending order of log index. */
export async function listCopies(
  objects: Pick<MarketObjects, "list">,
): Promise<{ readonly copies: readonly FullCopy[]; readonly unfinished: readonly CopyFolder[] }> {
  const all = await listKeys(objects, "copies/");
  const copies: FullCopy[] = [];
  const unfinished: CopyFolder[] = [];
  for (const [folder, keys] of Map.groupBy(all, (key) => /^copies\/\d+-\w+\//.exec(key)?.[0])) {
    if (folder === undefined) continue;
    const names = keys.join("\n");
    const [, index, atMs, bytes] = /\/done-(\d+)-(\d+)-(\d+)$/m.exec(names) ?? [];
    const times = Array.from(names.matchAll(/(?:^copies\/|\/alive-)(\d+)/gm), ([, time]) => Number(time));
    if (index === undefined) unfinished.push({ folder, keys, atMs: Math.max(...times) });
    else copies.push({ folder, keys, index: Number(index), atMs: Number(atMs), bytes: Number(bytes) });
  }
  return { copies: copies.sort((a, b) => a.index - b.index || a.atMs - b.atMs), unfinished };
}

/** Whether a process is still writing this copy. */
export const isBeingWritten = ({ keys, atMs }: CopyFolder, nowMs: number): boolean =>
  Math.abs(nowMs - atMs) < 3 * heartbeatMs && keys.some((key) => key.includes("/alive-"));

export async function deleteCopy(objects: MarketObjects, { keys }: Pick<CopyFolder, "keys">): Promise<void> {
  for (const key of keys) await objects.delete(key);
}

async function readPart(
  objects: MarketObjects,
  { folder, index }: FullCopy,
  part: number,
): Promise<Uint8Array> {
  const bytes = await getIfPresent(objects, partKey(folder, part));
  if (bytes !== undefined) return bytes;
  const { copies } = await listCopies(objects);
  // Find out whether the part is missing because the whole copy was pruned. Pruning deletes a copy's `done-` marker
  // first, so a pruned copy is not in `copies`.
  const isPruned = copies.every((copy) => copy.folder !== folder) && index <= (copies.at(-1)?.index ?? -1);
  throw isPruned ? new ObjectPruned(folder) : new BackupDamaged("A part of the full copy is missing.");
}

/** Presents the parts of a full copy as one backup file, which should be read sequentially. */
export function openCopyAsFile(objects: MarketObjects, copy: FullCopy): BackupFile {
  if (copy.file !== undefined) return copy.file;
  const isWhole = hasAllParts(copy);
  let held: { readonly part: number; readonly bytes: Uint8Array } | undefined;
  return {
    stat: () => Promise.resolve({ size: copy.bytes }),
    async read(into, offset, length, position) {
      if (!isWhole) throw new BackupDamaged("A part of the full copy is missing.");
      const part = Math.floor(position / partBytes);
      if (held?.part !== part) held = { part, bytes: await readPart(objects, copy, part) };
      const bytes = held.bytes.subarray(position % partBytes, (position % partBytes) + length);
      into.set(bytes, offset);
      return { bytesRead: bytes.length };
    },
  };
}

/** Reads the entire copy, and returns a description of its damage, if any. */
export async function findCopyDamage(objects: MarketObjects, copy: FullCopy): Promise<string | undefined> {
  try {
    for await (const _ of readChunks(openCopyAsFile(objects, copy)));
    return undefined;
  } catch (error) {
    if (!(error instanceof BackupDamaged)) throw error;
    return error.message;
  }
}

export class FullCopyWriter implements BackupOutput {
  readonly #objects: MarketObjects;
  readonly #folder = `copies/${Date.now()}-${randomBytes(4).toString("hex")}/`;
  readonly #partBuffer = Buffer.alloc(partBytes);
  readonly #heartbeatTimer: NodeJS.Timeout;
  #pendingHeartbeat: Promise<unknown> = Promise.resolve();
  #bytesWritten = 0;

  constructor(objects: MarketObjects) {
    this.#objects = objects;
    const announce = (): void => {
      // Ignore a failed heartbeat write. At worst, another replica also takes a full copy.
      const put = (): Promise<void> => objects.put(`${this.#folder}alive-${Date.now()}`, new Uint8Array(0));
      this.#pendingHeartbeat = this.#pendingHeartbeat.then(put).catch(() => {});
    };
    announce();
    this.#heartbeatTimer = setInterval(announce, heartbeatMs);
  }

  async write(bytes: Uint8Array): Promise<void> {
    for (let from = 0; from < bytes.length;) {
      const copied = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).copy(
        this.#partBuffer,
        this.#bytesWritten % partBytes,
        from,
      );
      from += copied;
      this.#bytesWritten += copied;
      if (this.#bytesWritten % partBytes === 0) await this.#putPart(partBytes);
    }
  }

  async restart(): Promise<void> {
    this.#bytesWritten = 0;
    await deleteCopy(this.#objects, { keys: await this.#listKeys("part-") });
  }

  /** Marks the full copy as complete. `index` is the index of the last log entry that it includes. */
  async finish(index: number, mark?: string): Promise<void> {
    const [folder, bytes] = [this.#folder, this.#bytesWritten];
    if (bytes % partBytes > 0) await this.#putPart(bytes % partBytes);
    if (!hasAllParts({ folder, bytes, keys: await this.#listKeys("part-") }))
      throw new ArchiveFailure("parts of the full copy were deleted while it was written");
    if (mark !== undefined) await putVerified(this.#objects, `${folder}of-${mark}`, new Uint8Array(0));
    await putVerified(this.#objects, `${folder}done-${index}-${Date.now()}-${bytes}`, new Uint8Array(0));
    await this.#stopAndDelete("alive-");
  }

  discard(): Promise<void> {
    return this.#stopAndDelete("");
  }

  /**
   * Stops the heartbeat, and deletes this copy's objects whose names begin with `prefix`. If that fails, a later
   * maintenance run deletes them.
   */
  async #stopAndDelete(prefix: string): Promise<void> {
    clearInterval(this.#heartbeatTimer);
    await this.#pendingHeartbeat;
    await this.#listKeys(prefix)
      .then((keys) => deleteCopy(this.#objects, { keys }))
      .catch(() => {});
  }

  async #listKeys(prefix: string): Promise<readonly string[]> {
    const keys = await listKeys(this.#objects, this.#folder);
    return keys.filter((key) => key.startsWith(this.#folder + prefix));
  }

  #putPart(length: number): Promise<void> {
    const key = partKey(this.#folder, Math.floor((this.#bytesWritten - 1) / partBytes));
    return putVerified(this.#objects, key, this.#partBuffer.subarray(0, length));
  }
}
