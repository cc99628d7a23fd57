/**
 * Records in a market's folder that its operator has accepted losing the sales of another folder, up to a log index.
 * Each record is an empty object, so hosts never overwrite each other's records.
 */
import { keysOf, type MarketObjects } from "../objects/objects.ts";

export const writeAcceptedLoss = (objects: MarketObjects, cluster: string, index: number): Promise<void> =>
  objects.put(`accepted/${cluster}-${index}`, new Uint8Array());

/** The highest accepted index of each cluster id. */
export async function readAcceptedLosses(objects: MarketObjects): Promise<Record<string, number>> {
  const accepted: Record<string, number> = {};
  for (const key of await keysOf(objects, "accepted/")) {
    const [, cluster, index] = /^accepted\/([0-9a-f]{32})-(\d+)$/.exec(key) ?? [];
    if (cluster !== undefined) accepted[cluster] = Math.max(accepted[cluster] ?? 0, Number(index));
  }
  return accepted;
}
