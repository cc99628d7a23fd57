/** `archive copy` leaves a note for the replicas of its host, and maintenance deletes it when the copy is complete. */
import { getIfPresent, type MarketObjects } from "../objects/objects.ts";

const copyRequestKey = "copy-request";

export const requestCopy = (notes: MarketObjects): Promise<void> =>
  notes.put(copyRequestKey, new Uint8Array(0));

export const isCopyRequested = async (notes: MarketObjects): Promise<boolean> =>
  (await getIfPresent(notes, copyRequestKey)) !== undefined;

export const endCopyRequest = (notes: MarketObjects): Promise<void> => notes.delete(copyRequestKey);
