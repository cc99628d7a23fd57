/** Tells an object that cannot be read, as on a bad sector, from a read that went wrong and from a storage that is down. */
import { getIfPresent, keysOf, type MarketObjects } from "../objects/objects.ts";

const attempts = 3;

/** The first truthy result of `read`, or `undefined` if every attempt fails. Throws if the whole storage fails. */
export async function persistentRead<Result>(
  objects: MarketObjects,
  read: () => Promise<Result>,
): Promise<Result | undefined> {
  for (let attempt = 0; attempt < attempts; attempt++) {
    try {
      const result = await read();
      if (result) return result;
    } catch {
      // A storage may refuse all reads and still list. No object has this key.
      await getIfPresent(objects, "probe");
      await keysOf(objects, "copies/");
    }
  }
  return undefined;
}
