/**
 * A restore may drop changes that another market in the same archive has made. This file records that the operator has
 * accepted that loss, up to a log index of the other market. Each record is an empty object whose name carries the
 * data, so hosts never overwrite each other's records.
 */
import { listKeys, type MarketObjects } from "../objects/objects.ts";

export const writeAcceptedLoss = (objects: MarketObjects, cluster: string, index: number): Promise<void> =>
  objects.put(`accepted/${cluster}-${index}`, new Uint8Array());

/** For the id of each other history, the log index up to which it is given up. */
type AcceptedLosses = Record<string, number>;

/** Skips the records that end in `-undecided`, which 2.0 wrote without asking the operator. */
export async function readAcceptedLosses(objects: MarketObjects): Promise<AcceptedLosses> {
  const accepted: AcceptedLosses = {};
  for (const key of await listKeys(objects, "accepted/")) {
    const [, id, index] = /^accepted\/([0-9a-f]{32})-(\d+)$/.exec(key) ?? [];
    if (id !== undefined) accepted[id] = Math.max(accepted[id] ?? 0, Number(index));
  }
  return accepted;
}

/** Writes the losses as `ID@INDEX`, the notation of `--ignore-archived`. */
export const formatAccepted = (...all: readonly (AcceptedLosses | undefined)[]): readonly string[] =>
  all.flatMap((each = {}) => Object.entries(each)).map(([id, index]) => `${id}@${index}`);
