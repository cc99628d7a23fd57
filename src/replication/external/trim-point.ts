/** Decides which entries of the log can be removed. */
import { logIndex } from "../../lib/units.ts";
import { type Chunk, type Engine, type LogRecord, lastIndexOf } from "./port/engine.ts";

export type TrimPoint = Pick<LogRecord, "base" | "baseBytes">;

/**
 * Returns the last entry to trim from the log, which becomes its new base, or `undefined` if nothing can be trimmed.
 * `progress` lists, for each replica, the index up to which its store is durable.
 *
 * Entries that any replica still needs are kept, as long as the log is within `keptBytes`. Beyond that size the oldest
 * are trimmed, provided that two replicas have applied them durably. The other replicas must then copy a snapshot.
 */
export async function findTrimPoint(
  engine: Pick<Engine, "chunks">,
  { base, released, bytes }: LogRecord,
  progress: readonly number[],
  keptBytes: number,
): Promise<TrimPoint | undefined> {
  const ascending = progress.map((index) => Math.min(index, released)).sort((a, b) => a - b);
  const [slowest] = ascending;
  if (slowest === undefined) return undefined;
  const chunkWith = async (index: number): Promise<Chunk | undefined> =>
    (await engine.chunks(logIndex(index - 1), 1)).at(0);
  /** Whether the log would still be larger than `keptBytes` without the entries up to `index`. */
  const isLargeAfter = async (index: number): Promise<boolean> => {
    const next = await chunkWith(index + 1);
    return next !== undefined && bytes - next.bytesBefore > keptBytes;
  };
  let through = Math.max(slowest, base.index);
  let limit = ascending.at(-2) ?? slowest;
  if (through < limit && (await isLargeAfter(through))) {
    // Find the last entry after which the log still exceeds `keptBytes`.
    while (through < limit) {
      const middle = Math.ceil((through + limit) / 2);
      if (await isLargeAfter(middle)) through = middle;
      else limit = middle - 1;
    }
  }
  if (through <= base.index) return undefined;
  // Only complete chunks can be removed.
  const chunk = await chunkWith(through);
  if (chunk === undefined) return undefined;
  if (lastIndexOf(chunk) === through) return trimPointAfterChunk(chunk);
  const last = chunk.first - 1;
  const before = last > base.index ? await chunkWith(last) : undefined;
  return before && trimPointAfterChunk(before);
}

function trimPointAfterChunk(chunk: Chunk): TrimPoint {
  const size = chunk.payloads.reduce((sum, { length }) => sum + length, 0);
  return {
    base: { index: logIndex(lastIndexOf(chunk)), term: chunk.term },
    baseBytes: chunk.bytesBefore + size,
  };
}
