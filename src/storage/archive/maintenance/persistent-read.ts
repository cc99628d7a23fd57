/** Tells an object that cannot be read, as on a bad sector, from a read that went wrong and from a storage that is down. */
import { getIfPresent, keysOf, type MarketObjects } from "../objects/objects.ts";

const attempts = 3;

/**
 * The first truthy result of `read`, or `undefined` if every attempt fails. Throws if the whole storage fails.
 * `onFailure` hears of each error that `read` throws while the rest of the storage works, and may throw it.
 */
export async function persistentRead<Result>(
  objects: MarketObjects,
  read: () => Promise<Result>,
  onFailure?: (error: unknown) => void,
): Promise<Result | undefined> {
  for (let attempt = 0; attempt < attempts; attempt++) {
    try {
      const result = await read();
      if (result) return result;
    } catch (error) {
      // A storage may refuse all reads and still list. No object has this key.
      await getIfPresent(objects, "probe");
      await keysOf(objects, "copies/");
      onFailure?.(error);
    }
  }
  return undefined;
}
