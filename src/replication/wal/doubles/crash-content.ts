/**
 * The content of a simulated file. It keeps the bytes as the operating system's page cache has them and, for each
 * sector that was written but not synced, the old bytes that the disk still holds.
 */
import type { Random } from "../../../lib/random.ts";

/** A sector is written completely or not at all. */
const sectorBytes = 512;
/** After a sync, the buffer of old sector contents is kept for reuse up to this size. A larger one is freed. */
const undoBufferBytesMax = 16 * 1024;
/** A special offset in `#unsynced`, which means that the sector's old content is all zeros. */
const allZeros = -1;

export class CrashContent {
  #bytes = new Uint8Array(0);
  #length = 0;
  /** Maps each sector written since the last sync to the offset in `#before` of its old content. */
  readonly #unsynced = new Map<number, number>();
  /**
   * The old contents of all unsynced sectors. They share one buffer, because allocating one per sector would dominate
   * the cost of a write.
   */
  #before = new Uint8Array(4 * sectorBytes);
  #beforeLength = 0;
  /**
   * The old on-disk contents of sectors whose sync failed. The page cache now considers those sectors clean, so they
   * reach the disk only if they are written again.
   */
  readonly #forgotten = new Map<number, Uint8Array>();
  #syncedLength = 0;

  get length(): number {
    return this.#length;
  }

  /** A mutable view of the file's bytes, so that tests can inspect or corrupt them. */
  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Returns the number of bytes read. */
  read(into: Uint8Array, position: number): number {
    const found = this.#bytes.subarray(position, Math.min(this.#length, position + into.length));
    into.set(found);
    return found.length;
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    // Sectors from this number on lie beyond the end of the file, so their old content is all zeros.
    const known = Math.ceil(this.#length / sectorBytes);
    if (end > this.#bytes.length) this.#grow(end);
    for (let sector = Math.floor(position / sectorBytes); sector * sectorBytes < end; sector++) {
      if (this.#unsynced.has(sector)) continue;
      this.#unsynced.set(sector, sector < known ? this.#keep(sector) : allZeros);
    }
    this.#bytes.set(bytes, position);
    if (end > this.#length) this.#length = end;
  }

  /** Grows the buffer by whole sectors, so that a power failure can roll back any sector. */
  #grow(needed: number): void {
    const wanted = Math.max(needed, this.#bytes.length * 2);
    const grown = new Uint8Array(Math.ceil(wanted / sectorBytes) * sectorBytes);
    grown.set(this.#bytes);
    this.#bytes = grown;
  }

  /** Saves the on-disk content of a sector that is about to be overwritten. Returns its offset in `#before`. */
  #keep(sector: number): number {
    const at = this.#beforeLength;
    this.#beforeLength += sectorBytes;
    if (this.#beforeLength > this.#before.length) {
      const grown = new Uint8Array(this.#before.length * 2);
      grown.set(this.#before);
      this.#before = grown;
    }
    const forgotten = this.#forgotten.size === 0 ? undefined : this.#forgotten.get(sector);
    const from = sector * sectorBytes;
    this.#before.set(forgotten ?? this.#bytes.subarray(from, from + sectorBytes), at);
    if (forgotten !== undefined) this.#forgotten.delete(sector);
    return at;
  }

  /** Returns the old content of a sector, which `#keep` saved at the offset `at`. */
  #kept(at: number): Uint8Array {
    return at === allZeros ? new Uint8Array(sectorBytes) : this.#before.subarray(at, at + sectorBytes);
  }

  #markSynced(): void {
    if (this.#unsynced.size > 0) this.#unsynced.clear();
    this.#beforeLength = 0;
    if (this.#before.length > undoBufferBytesMax) this.#before = new Uint8Array(undoBufferBytesMax);
  }

  sync(): void {
    this.#markSynced();
    this.#syncedLength = this.#length;
  }

  /** Simulates a failed sync: the page cache now considers the unsynced sectors clean, so no later sync writes them. */
  forget(): void {
    for (const [sector, at] of this.#unsynced) this.#forgotten.set(sector, this.#kept(at).slice());
    this.#markSynced();
  }

  /** Whether these bytes are certainly on the disk. */
  isSynced(from: number, to: number): boolean {
    if (to > this.#syncedLength) return false;
    for (let sector = Math.floor(from / sectorBytes); sector * sectorBytes < to; sector++) {
      if (this.#unsynced.has(sector) || this.#forgotten.has(sector)) return false;
    }
    return true;
  }

  losePower(random: Random): void {
    for (const [sector, at] of this.#unsynced) {
      if (random() >= 0.5) this.#bytes.set(this.#kept(at), sector * sectorBytes);
    }
    for (const [sector, old] of this.#forgotten) {
      if (random() >= 0.5) this.#bytes.set(old, sector * sectorBytes);
    }
    if (random() < 0.5) this.#length = this.#syncedLength;
    this.#settle();
  }

  /** Truncates the file to `length`, and treats the remaining bytes as synced. */
  truncate(length: number): void {
    this.#length = Math.min(this.#length, length);
    this.#settle();
  }

  #settle(): void {
    this.#bytes.fill(0, this.#length);
    this.#forgotten.clear();
    this.sync();
  }
}
