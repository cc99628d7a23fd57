/** The archive object with a market's name and the hash of its token. */
import type { MarketOrigin } from "../../backup/metadata.ts";
import { hasSameContent, type MarketObjects, putVerified } from "./objects.ts";
import { readWithRetries } from "./read-with-retries.ts";

/**
 * The name of the archive object that holds the market's current metadata. It is stored separately because the log does
 * not contain it, and it may have changed since the newest full copy.
 */
export const currentMetadataKey = "market.json";
export type CurrentMetadata = Pick<MarketOrigin, "market" | "tokenHash">;

export async function writeCurrentMetadata(
  objects: MarketObjects,
  { market, tokenHash }: CurrentMetadata,
): Promise<void> {
  const current = Buffer.from(JSON.stringify({ market, tokenHash }));
  // Write the metadata only if it has changed, because some storage providers allow only one write a second to an
  // object.
  if (!(await readWithRetries(objects, () => hasSameContent(objects, currentMetadataKey, current))))
    await putVerified(objects, currentMetadataKey, current);
}
