/**
 * Records in a market's archive folder that its operator has accepted losing another market's sales, up to a log index.
 * Each record is an empty object whose name carries the data, so hosts never overwrite each other's records.
 */
import { listKeys, type MarketObjects } from "../objects/objects.ts";

export const writeAcceptedLoss = (objects: MarketObjects, cluster: string, index: number): Promise<void> =>
  objects.put(`accepted/${cluster}-${index}`, new Uint8Array());

/**
 * Reads, for each other market's cluster id, the highest log index up to which the operator has accepted losing its
 * sales.
 */
export async function readAcceptedLosses(objects: MarketObjects): Promise<Record<string, number>> {
  const accepted: Record<string, number> = {};
  for (const key of await listKeys(objects, "accepted/")) {
    const [, cluster, index] = /^accepted\/([0-9a-f]{32})-(\d+)$/.exec(key) ?? [];
    if (cluster !== undefined) accepted[cluster] = Math.max(accepted[cluster] ?? 0, Number(index));
  }
  return accepted;
}
