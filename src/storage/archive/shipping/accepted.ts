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

/**
 * Reads the operator's accepted losses. For each other market's cluster id, returns the log index up to which the
 * operator has accepted losing that market's sales.
 */
export async function readAcceptedLosses(
  objects: MarketObjects,
  { skipsUndecided = false } = {},
): Promise<Record<string, number>> {
  const accepted: Record<string, number> = {};
  for (const key of await listKeys(objects, "accepted/")) {
    const [, cluster, index, undecided] = /^accepted\/([0-9a-f]{32})-(\d+)(-undecided)?$/.exec(key) ?? [];
    if (undecided && skipsUndecided) continue;
    if (cluster !== undefined) accepted[cluster] = Math.max(accepted[cluster] ?? 0, Number(index));
  }
  return accepted;
}
