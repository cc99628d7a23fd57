/**
 * A *mark* names one entry of one history: the last entry of a segment. It has 32 hex digits, like a market's id: the
 * start of the entry's fingerprint, the leader's time and the index. The time is needed because copies of a data
 * directory use the same terms, so their empty entries have equal fingerprints.
 *
 * Each segment records the mark that it follows. Where entries are missing, empty objects record the ancestry:
 *
 *     links/MARK-ANCESTOR   the entries between the two marks were skipped or pruned
 *     links/MARK-           no ancestor of this mark is known
 *     links/forked          the folder is known to have more than one history
 */
import { batchTime } from "../../../app/schema.ts";
import type { LogEntry } from "../../../replication/log/port.ts";
import { listKeys, type MarketObjects, putVerified } from "../objects/objects.ts";
import { entryFingerprint, type Segment } from "../objects/segment.ts";

type Writable = Pick<MarketObjects, "put" | "get">;
type Listable = Pick<MarketObjects, "list">;

const forkedKey = "links/forked";
const hex = (value: number): string => value.toString(16).padStart(11, "0");

export const markOf = ({ fingerprint, atMs, last }: Omit<Segment, "key" | "first">): string =>
  fingerprint.slice(0, 10) + hex(atMs) + hex(last);
export const timeOfMark = (mark: string): number => Number.parseInt(mark.slice(10, -11), 16);
export const indexOfMark = (mark: string): number => Number.parseInt(mark.slice(-11), 16);

export const writeLink = (objects: Writable, mark: string, ancestor = ""): Promise<void> =>
  putVerified(objects, `links/${mark}-${ancestor}`, new Uint8Array(0));

export async function listLinks(
  objects: Listable,
): Promise<{ mark: string; ancestor: string | undefined }[]> {
  return (await listKeys(objects, "links/")).flatMap((key) => {
    const [, mark, ancestor] = /^links\/(\w{32})-(\w{32})?$/.exec(key) ?? [];
    return mark === undefined ? [] : { mark, ancestor };
  });
}

export const recordFork = (objects: Writable): Promise<void> =>
  putVerified(objects, forkedKey, new Uint8Array(0));

export const isForkRecorded = async (objects: Listable): Promise<boolean> =>
  (await listKeys(objects, "links/", forkedKey.slice(0, -1))).includes(forkedKey);

/**
 * Whether a history has the segment's last entry, and therefore all its entries. `entryAt` reads that history. The
 * result is `undefined` if `entryAt` has no entry at that index.
 */
export async function hasSegment(
  { last, fingerprint, atMs }: Segment,
  entryAt: (index: number) => Promise<LogEntry | undefined>,
): Promise<boolean | undefined> {
  let entry = await entryAt(last);
  if (entry === undefined) return undefined;
  if (entryFingerprint(entry) !== fingerprint) return false;
  if (entry.payload.length > 0 || atMs === 0) return true;
  while (entry?.payload.length === 0) entry = entry.index > 1 ? await entryAt(entry.index - 1) : undefined;
  return entry === undefined || batchTime(entry.payload) === atMs;
}
