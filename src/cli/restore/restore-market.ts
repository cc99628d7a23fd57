/** Creates a market from a backup or an archive, for `restore` and `up --auto-restore`. */

import { storeTokenHash } from "../../processes/supervisor/data-directory/access-token.ts";
import type { Engine, HostIdentity } from "../../processes/supervisor/data-directory/cluster-file.ts";
import { createRestoredCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import { createRestoredReplicas } from "../../storage/backup/restored-replicas.ts";
import { createFullDiskNotifier, type RestoreOutput, type RestoreSource } from "./restore-source.ts";
import { printLosses, protectionWarning } from "./restore-text.ts";

export interface RestoreTarget {
  /** The target data directory. It must be locked, and must not contain a market. */
  readonly directory: string;
  readonly log: { readonly engine: Engine; readonly url?: string | undefined };
  readonly host: HostIdentity | undefined;
  /** The number of order replicas. The default is the number that the original market was created with. */
  readonly orders: string | undefined;
}

export async function restoreInto(
  { directory, log, host, orders }: RestoreTarget,
  { origin, fill }: RestoreSource,
  { say, progress }: RestoreOutput,
): Promise<void> {
  const cluster = { orders: Number(orders ?? origin.replicas), secret: origin.secret, host };
  await createRestoredCluster(directory, cluster, log.engine, async (replicas) => {
    storeTokenHash(directory, origin.tokenHash);
    const { state, restoration } = await createRestoredReplicas(
      replicas,
      (store) => fill(store).finally(() => progress.begin("writing the replicas")),
      createFullDiskNotifier(directory),
      log.url,
    );
    printLosses(restoration, say);
    const warning = protectionWarning(origin, state);
    if (warning !== undefined) say(`Warning: ${warning}`);
    return { market: state.definition, restorations: [...origin.restorations, restoration] };
  });
}
