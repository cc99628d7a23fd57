/**
 * Draws bits in the used parts of an SQLite file, and flips them. The offsets follow "Database File Format" on
 * sqlite.org, sections 1.3 (the header), 1.5 (the free list), 1.6 (B-tree pages) and 1.7 (overflow pages).
 */
import { readFileSync, writeFileSync } from "node:fs";
import { present } from "../../src/lib/assert.ts";
import { integerBetween, seededRandom } from "../../src/lib/random.ts";
import { openDatabase } from "../../src/storage/sqlite/databases.test-support.ts";
import { prepare } from "../../src/storage/sqlite/tables/statements.ts";

export interface Flip {
  /** The name of a table or an index, or else `(header)` or `(free list)`. */
  readonly tree: string;
  readonly offset: number;
  readonly bit: number;
}

/** A row of SQLite's `dbstat`. */
interface Page {
  readonly name: string;
  readonly pageno: number;
  readonly pagetype: "internal" | "leaf" | "overflow";
  readonly ncell: number;
  readonly payload: number;
}

const [headerBytes, pageBytes] = [100, 4_096];
/** Most trees have few rows, so that an even draw would mostly hit their pages' headers. */
const shareOfCells = 0.8;

const range = (first: number, length: number): number[] => Array.from({ length }, (_, i) => first + i);

/** The offsets of a page's header and pointers, and those of its cells. */
function usedOffsets(bytes: Buffer, page: Page): Readonly<Record<"structure" | "cells", readonly number[]>> {
  const start = (page.pageno - 1) * pageBytes;
  if (page.pagetype === "overflow")
    return { structure: range(start, 4), cells: range(start + 4, page.payload) };
  const header = Math.max(start, headerBytes);
  const content = bytes.readUInt16BE(header + 5);
  const cells = new Set(range(start + content, pageBytes - content));
  for (let free = bytes.readUInt16BE(header + 1); free !== 0; free = bytes.readUInt16BE(start + free))
    for (const offset of range(start + free + 4, bytes.readUInt16BE(start + free + 2) - 4))
      cells.delete(offset);
  return {
    structure: range(header, (page.pagetype === "leaf" ? 8 : 12) + 2 * page.ncell),
    cells: [...cells],
  };
}

function* freeListOffsets(bytes: Buffer): Iterable<number> {
  for (let trunk = bytes.readUInt32BE(32); trunk !== 0;) {
    const start = (trunk - 1) * pageBytes;
    yield* range(start, 8 + 4 * bytes.readUInt32BE(start + 4));
    trunk = bytes.readUInt32BE(start);
  }
}

/** Draws from each tree in turn; without `count`, once from each. The file must not be in use. It is checkpointed. */
export function drawFlips(file: string, seed: number, count?: number): readonly Flip[] {
  const database = openDatabase(file);
  const pages = prepare<[], Page>(database, "SELECT * FROM dbstat").all();
  database.close();
  const [bytes, random] = [readFileSync(file), seededRandom(seed)];
  const pick = <T>(all: readonly T[]): T =>
    present(all[integerBetween(random, 0, all.length - 1)], "a choice");
  const draws: (readonly [tree: string, draw: () => number])[] = [
    ["(header)", () => pick(range(0, headerBytes))],
  ];
  const freeList = [...freeListOffsets(bytes)];
  if (freeList.length > 0) draws.push(["(free list)", () => pick(freeList)]);
  for (const [tree, own] of Map.groupBy(pages, ({ name }) => name)) {
    const draw = (): number => {
      const { structure, cells } = usedOffsets(bytes, pick(own));
      return pick(cells.length > 0 && random() < shareOfCells ? cells : structure);
    };
    draws.push([tree, draw]);
  }
  return range(0, count ?? draws.length).map((i) => {
    const [tree, draw] = present(draws[i % draws.length], "a tree");
    return { tree, offset: draw(), bit: integerBetween(random, 0, 7) };
  });
}

export function flipBit(file: string, { offset, bit }: Flip): void {
  const bytes = readFileSync(file);
  bytes.writeUInt8(bytes.readUInt8(offset) ^ (1 << bit), offset);
  writeFileSync(file, bytes);
}
