/**
 * Finds the fork of two histories. Each has a list with one number (a mark) that identifies each change, and the lists
 * agree up to the fork. Full blocks go to files, so that a long history needs little memory.
 */
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { systemErrorCode } from "../../lib/failure.ts";

export const marksPerBlock = 32_768;
const markBytes = 8;

export class MarkList {
  readonly #directory: string;
  /** The path of each full block, or its content if it could not be written. */
  readonly #fullBlocks: (string | Buffer)[] = [];
  readonly #lastBlock = Buffer.alloc(marksPerBlock * markBytes);
  #length = 0;

  /** Several lists may share `directory`. It is created when needed, and the caller removes it. */
  constructor(directory: string) {
    this.#directory = directory;
  }

  get length(): number {
    return this.#length;
  }

  push(mark: number): void {
    this.#lastBlock.writeDoubleLE(mark, (this.#length % marksPerBlock) * markBytes);
    if (++this.#length % marksPerBlock === 0) this.#fullBlocks.push(this.#storeLastBlock());
  }

  commonPrefixLength(other: MarkList): number {
    const length = Math.min(this.#length, other.#length);
    for (let first = 0; first < length; first += marksPerBlock) {
      const [own, others] = [this.#readBlock(first), other.#readBlock(first)];
      for (let i = 0; i < Math.min(marksPerBlock, length - first); i++)
        if (own.readDoubleLE(i * markBytes) !== others.readDoubleLE(i * markBytes)) return first + i;
    }
    return length;
  }

  #storeLastBlock(): string | Buffer {
    const path = join(this.#directory, randomUUID());
    try {
      mkdirSync(this.#directory, { recursive: true });
      writeFileSync(path, this.#lastBlock);
      return path;
    } catch (error) {
      if (systemErrorCode(error) === undefined) throw error;
      // The orders on a full disk must still be counted.
      return Buffer.from(this.#lastBlock);
    }
  }

  #readBlock(firstMark: number): Buffer {
    const block = this.#fullBlocks[firstMark / marksPerBlock] ?? this.#lastBlock;
    return typeof block === "string" ? readFileSync(block) : block;
  }
}
