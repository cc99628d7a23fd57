/** A running market deletes old parts of its archive, even while a restore or a check reads them. */
import { ArchiveFailure } from "./objects.ts";

const attempts = 5;

/** An object of the inventory is gone, and a newer full copy has taken its place. */
export class Pruned extends ArchiveFailure {
  constructor(key: string) {
    super(
      `The market has deleted ${key} meanwhile, because it is older than --archive-keep.`,
      undefined,
      "missing",
    );
  }
}

/** Retries `read` whenever an object that it needs is pruned meanwhile. `read` must list the archive again each time. */
export async function retryIfPruned<Result>(
  read: () => Promise<Result>,
  say: (line: string) => void,
): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof Pruned) || attempt === attempts) throw error;
      say(`${error.message} Starting again.`);
    }
  }
}
