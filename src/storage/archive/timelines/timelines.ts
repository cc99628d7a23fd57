/**
 * A copy of a market's log has the same id as its original, so both write to one folder of the archive. A *timeline*
 * presents one of the folder's histories as if it were alone there. See docs/internals/how-recovery-works.md.
 */
import { readFirstAndLastChunks } from "../../backup/chunks.ts";
import { decodeMarketOrigin } from "../../backup/metadata.ts";
import { type FullCopy, markOfCopy, openCopyAsFile } from "../objects/full-copy.ts";
import { ArchiveFailure, getIfPresent, listKeys, type MarketObjects } from "../objects/objects.ts";
import { listSegments, segmentsFolder } from "../objects/segment.ts";
import { hasContradiction } from "./ancestry.ts";
import { type ForkedFolder, type History, readForkedFolder } from "./histories.ts";
import { isForkRecorded } from "./marks.ts";
import { releaseObjects } from "./release-objects.ts";

export interface Timeline {
  /** The first mark (marks.ts) that no other timeline has. */
  readonly id: string;
  readonly marks: ReadonlySet<string>;
  /** The last index in its segments and full copies. */
  readonly end: number;
  /** The folder without other histories. It has the segments that existed when the timelines were listed. */
  readonly objects: MarketObjects;
  /** Must precede pruning: see `releaseObjects`. */
  release(base: FullCopy): Promise<ReadonlySet<string>>;
}

/**
 * Lists the timelines of a market's folder. Returns none if the folder has never forked. That takes one request, unless
 * `isThorough` asks to search the whole log for a fork that no shipper has recorded.
 */
export async function listTimelines(
  objects: MarketObjects,
  isThorough = false,
): Promise<readonly Timeline[]> {
  const isRecorded = await isForkRecorded(objects);
  if (!isRecorded && !isThorough) return [];
  const segments = await listSegments(objects);
  if (!isRecorded && !(await hasContradiction(objects, segments))) return [];
  const folder = await readForkedFolder(objects, segments);
  return folder.histories.map((history) => {
    const isExclusive = (mark: string): boolean =>
      folder.histories.every((each) => each.marks.has(mark) === (each === history));
    const id = [...folder.ancestry.keys()].find(isExclusive) ?? history.tip;
    return {
      id,
      marks: history.marks,
      end: Math.max(history.segments.at(-1)?.last ?? 0, history.copies.at(-1)?.index ?? 0),
      objects: viewOf(folder, history, id),
      release: (base) => releaseObjects(folder, history, base),
    };
  });
}

/** The timeline that has this mark, or `undefined` if none or several have it. */
export function timelineWithMark(
  timelines: readonly Timeline[],
  mark: string | undefined,
): Timeline | undefined {
  const [only, another] = timelines.filter(({ marks }) => marks.has(mark ?? ""));
  return another === undefined ? only : undefined;
}

/** Each timeline has its own metadata, findings and accepted losses, under `timelines/ID/`. */
function viewOf({ objects, histories }: ForkedFolder, history: History, id: string): MarketObjects {
  const place = (key: string): string =>
    /^(log|copies|links|markers)\//.test(key) ? key : `timelines/${id}/${key}`;
  const segmentKeys = new Set(history.segments.map(({ key }) => key));
  const isVisibleCopy = (keys: readonly string[]): boolean => {
    const has = ({ copies }: History): boolean => copies.some(({ folder }) => keys[0]?.startsWith(folder));
    if (histories.some(has)) return has(history);
    const mark = markOfCopy({ keys });
    return mark === undefined ? !keys.some((key) => key.includes("/done-")) : history.marks.has(mark);
  };
  const keysIn = async (folder: string): Promise<readonly string[]> => {
    if (folder === segmentsFolder) return [...segmentKeys];
    const keys = await listKeys(objects, folder);
    if (folder === "copies/")
      return [...Map.groupBy(keys, (key) => key.split("/")[1]).values()].filter(isVisibleCopy).flat();
    // A timeline inherits what was accepted before each of its forks.
    for (const key of folder === "accepted/" ? await listKeys(objects, "timelines/") : []) {
      const [, owner = "", accepted = ""] = /^timelines\/(\w+)\/(accepted\/.*)/.exec(key) ?? [];
      if (history.marks.has(owner)) keys.push(accepted);
    }
    return keys.sort();
  };
  return {
    put: (key, bytes) => objects.put(place(key), bytes),
    get: async (key) =>
      key === "market.json"
        ? ((await getIfPresent(objects, place(key))) ?? (await readSharedMetadata(objects, key, history)))
        : await objects.get(place(key)),
    async delete(key) {
      await objects.delete(place(key));
      segmentKeys.delete(key);
    },
    async *list(folder, after = "") {
      yield* (await keysIn(folder)).filter((key) => key > after);
    },
  };
}

/** Any history may have written the folder's metadata, so it counts only if the history's newest copy has its token. */
async function readSharedMetadata(
  objects: MarketObjects,
  key: string,
  { copies }: History,
): Promise<Uint8Array> {
  const [bytes, copy] = [await objects.get(key), copies.at(-1)];
  const ends = copy && (await readFirstAndLastChunks(openCopyAsFile(objects, copy)).catch(() => undefined));
  const { market, tokenHash } = ends ? decodeMarketOrigin(ends.first) : {};
  if (Buffer.from(JSON.stringify({ market, tokenHash })).equals(bytes)) return bytes;
  throw new ArchiveFailure(`this history has no ${key}`, undefined, "missing");
}
