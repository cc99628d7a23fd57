/**
 * Stores an operator's request to write a full copy of the market into the archive. `bazaar archive copy` saves the
 * request as a marker file, which the replicas on that host see. Archive maintenance deletes the marker when the copy
 * is complete.
 */
import { getIfPresent, type MarketObjects } from "../objects/objects.ts";

const copyRequestKey = "copy-request";

export const requestCopy = (notes: MarketObjects): Promise<void> =>
  notes.put(copyRequestKey, new Uint8Array(0));

export const isCopyRequested = async (notes: MarketObjects): Promise<boolean> =>
  (await getIfPresent(notes, copyRequestKey)) !== undefined;

export const clearCopyRequest = (notes: MarketObjects): Promise<void> => notes.delete(copyRequestKey);
