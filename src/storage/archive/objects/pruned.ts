/** Handles objects that a running market prunes from its archive while a restore or a check is reading them. */
import { ArchiveFailure } from "./objects.ts";

const attemptsMax = 5;

/**
 * The error for an archive object that was listed earlier but has been pruned since, because a newer full copy replaces
 * it.
 */
export class ObjectPruned extends ArchiveFailure {
  constructor(key: string) {
    super(
      `The running market deleted ${key} while the archive was being read, because it is older than --archive-keep.`,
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
      if (!(error instanceof ObjectPruned) || attempt === attemptsMax) throw error;
      say(`${error.message} Starting again.`);
    }
  }
}
