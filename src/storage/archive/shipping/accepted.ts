/**
 * A restore may drop sales that another market in the same archive has made. This file records that the operator has
 * accepted that loss, up to a log index of the other market. Each record is an empty object whose name carries the
 * data, so hosts never overwrite each other's records.
 *
 * A start also passes over a copy's history that has no sales, without asking. If that history has other changes, the
 * record in the archive is marked as undecided, so that a host with an empty disk warns of them too.
 */
import { listKeys, type MarketObjects } from "../objects/objects.ts";

export const writeAcceptedLoss = (
  objects: MarketObjects,
  cluster: string,
  index: number,
  { isUndecided = false } = {},
): Promise<void> =>
  objects.put(`accepted/${cluster}-${index}${isUndecided ? "-undecided" : ""}`, new Uint8Array());

/** For the id of each other history, the log index up to which it is given up. */
type AcceptedLosses = Record<string, number>;

/** Reads what the operator has given up. Undecided records are left out, so that no restore takes them for a choice. */
export const readAcceptedLosses = async (objects: MarketObjects): Promise<AcceptedLosses> =>
  (await readAcceptedRecords(objects)).decided;

export async function readAcceptedRecords(
  objects: MarketObjects,
): Promise<Record<"decided" | "undecided", AcceptedLosses>> {
  const records = { decided: {}, undecided: {} };
  for (const key of await listKeys(objects, "accepted/")) {
    const [, id, index, undecided] = /^accepted\/([0-9a-f]{32})-(\d+)(-undecided)?$/.exec(key) ?? [];
    const accepted: AcceptedLosses = undecided ? records.undecided : records.decided;
    if (id !== undefined) accepted[id] = Math.max(accepted[id] ?? 0, Number(index));
  }
  return records;
}

/** Writes the losses as `ID@INDEX`, the notation of `--ignore-archived`. */
export const formatAccepted = (...all: readonly (AcceptedLosses | undefined)[]): readonly string[] =>
  all.flatMap((each = {}) => Object.entries(each)).map(([id, index]) => `${id}@${index}`);
