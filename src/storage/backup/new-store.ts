/** Creates an empty database that a restore can fill. */
import type { OperatingFailure } from "../../lib/failure.ts";
import type { ReplicaIdentity } from "../sqlite/file/database.ts";
import { openSqliteStore } from "../sqlite/open-sqlite-store.ts";
import type { Store } from "../store/port.ts";

/**
 * Creates a store in `directory`, and closes it after `fill`. `onFull` is called with true when the disk is full and the
 * store waits for free space, and with false when it continues.
 */
export async function withNewStore<Result>(
  directory: string,
  identity: ReplicaIdentity,
  onFull: (full: boolean) => void,
  fill: (store: Store) => Promise<Result>,
): Promise<Result> {
  const failed = Promise.withResolvers<never>();
  const { store } = await openSqliteStore({
    dir: directory,
    identity,
    create: true,
    onFatal: (failure: OperatingFailure) => failed.reject(failure),
    onFull,
  });
  try {
    const result = await Promise.race([fill(store), failed.promise]);
    await store.flush();
    return result;
  } finally {
    await store.close();
  }
}
