/** Tells an object that cannot be read, as on a bad sector, from a read that went wrong and from a storage that is down. */
import { keysOf, type MarketObjects } from "../objects/objects.ts";

const attempts = 3;

/** The first truthy result of `read`. `undefined`: it failed each time although the storage answers. Throws if that does not. */
export async function persistentRead<Result>(
  objects: MarketObjects,
  read: () => Promise<Result>,
): Promise<Result | undefined> {
  for (let attempt = 0; attempt < attempts; attempt++) {
    try {
      const result = await read();
      if (result) return result;
    } catch {
      await keysOf(objects, "copies/");
    }
  }
  return undefined;
}
