/**
 * An operator's request for a full copy. `bazaar archive copy` writes it as a local note for the replicas on its host,
 * and maintenance deletes the note when the copy is complete.
 */
import { getIfPresent, type MarketObjects } from "../objects/objects.ts";

const copyRequestKey = "copy-request";

export const requestCopy = (notes: MarketObjects): Promise<void> =>
  notes.put(copyRequestKey, new Uint8Array(0));

export const isCopyRequested = async (notes: MarketObjects): Promise<boolean> =>
  (await getIfPresent(notes, copyRequestKey)) !== undefined;

export const endCopyRequest = (notes: MarketObjects): Promise<void> => notes.delete(copyRequestKey);
