/**
 * A restore may drop sales that another market in the same archive has made. This file records that the operator has
 * accepted that loss, up to a log index of the other market. Each record is an empty object whose name carries the
 * data, so hosts never overwrite each other's records.
 */
import { listKeys, type MarketObjects } from "../objects/objects.ts";

export const writeAcceptedLoss = (objects: MarketObjects, cluster: string, index: number): Promise<void> =>
  objects.put(`accepted/${cluster}-${index}`, new Uint8Array());

/**
 * Reads the operator's accepted losses. For each other market's cluster id, returns the log index up to which the
 * operator has accepted losing that market's sales.
 */
export async function readAcceptedLosses(objects: MarketObjects): Promise<Record<string, number>> {
  const accepted: Record<string, number> = {};
  for (const key of await listKeys(objects, "accepted/")) {
    const [, cluster, index] = /^accepted\/([0-9a-f]{32})-(\d+)$/.exec(key) ?? [];
    if (cluster !== undefined) accepted[cluster] = Math.max(accepted[cluster] ?? 0, Number(index));
  }
  return accepted;
}
