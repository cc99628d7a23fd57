/** The step that every restore shares: creates a new market's data directory from an opened source. */
import { restoreMarket as marketFromState } from "../../app/schema.ts";
import { accessSettingsIn } from "../../features/access/tables.ts";
import { webhooksTable } from "../../features/webhooks/tables.ts";
import { marketState } from "../../market/state/market.ts";
import { rowsIn } from "../../market/tables/table.ts";
import { writeAccessFile } from "../../processes/supervisor/data-directory/access-file.ts";
import { storeTokenHash } from "../../processes/supervisor/data-directory/access-token.ts";
import type { Engine, HostIdentity } from "../../processes/supervisor/data-directory/cluster-file.ts";
import {
  createRestoredCluster,
  type OpenedCluster,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import {
  beginLogOnEngine,
  createRestoredReplicas,
  type FilledStoreState,
} from "../../storage/backup/restored-replicas.ts";
import type { Store } from "../../storage/store/port.ts";
import { applyAllOrFail } from "../carry-over/apply-to-restored.ts";
import { openAccessWarning, printLosses } from "../report/restore-text.ts";
import { createFullDiskNotifier, type RestoreOutput } from "../sources/restore-progress.ts";
import type { RestoreSource } from "./restore-source.ts";

export interface RestoreTarget {
  /** The target data directory. It must be locked, and must not contain a market. */
  readonly directory: string;
  readonly log: { readonly engine: Engine; readonly url?: string | undefined };
  /** This host's name and number among those that share a log in etcd or PostgreSQL; `undefined` for an embedded log. */
  readonly host: HostIdentity | undefined;
  /** The text of `--orders`: the number of order replicas. The default is the number that the original was created with. */
  readonly orders: string | undefined;
  /** Whether to make a copy for tests, which has no webhooks and never uses an archive. */
  readonly isStaging?: boolean;
  /** Replaces the step that begins a new log in etcd or PostgreSQL. */
  readonly beginLog?: () => Promise<void>;
  /** The last step. If it fails, the restore counts as interrupted, and the restored market cannot be started. */
  readonly beforeCompletion?: ((cluster: OpenedCluster) => Promise<void>) | undefined;
}

/** Creates the restored market in the target directory, and tells the operator what was lost. */
export async function restoreInto(
  { directory, log, host, orders, isStaging, beginLog, beforeCompletion }: RestoreTarget,
  { origin, fill, mayReuseNumbers = false }: RestoreSource,
  { say, progress }: RestoreOutput,
): Promise<void> {
  const replicaCount = Number(orders ?? origin.replicas);
  const cluster = { orders: replicaCount, secret: origin.secret, host, beforeCompletion };
  await createRestoredCluster(directory, cluster, log.engine, async (replicas) => {
    storeTokenHash(directory, origin.tokenHash);
    const { state, restoration } = await createRestoredReplicas(
      replicas,
      (store) =>
        fill(store)
          .then((filled) => (isStaging ? removeWebhooks(filled, store) : filled))
          .finally(() => progress.begin("writing the replicas")),
      createFullDiskNotifier(directory),
      log.url === undefined ? undefined : (beginLog ?? beginLogOnEngine.bind(undefined, log.url)),
    );
    // A staging copy replaces no market, so nothing is lost.
    if (!isStaging) printLosses(restoration, state, mayReuseNumbers, say);
    const warning = openAccessWarning(origin, state);
    if (warning !== undefined) say(`Warning: ${warning}`);
    // A start decides by this file whether it must ask for the access. `runs` shows that a start has had `--access`.
    const { kind, runs } = accessSettingsIn(state);
    if (kind !== "open" || runs.length > 0) writeAccessFile(directory, kind);
    return {
      market: state.definition,
      restorations: [...origin.restorations, restoration],
      ...(isStaging && { isStaging }),
    };
  });
}

/** A staging copy must not call the real shop's receivers. Pausing is not enough, because `doctor` advises resuming. */
async function removeWebhooks(filled: FilledStoreState, store: Store): Promise<FilledStoreState> {
  // `base` is the last log entry that the state includes. Applying commands advances it, as `restored.last`.
  const { state, base } = filled;
  const restored = { market: marketFromState(state), store, last: base, atMs: state.counters.time };
  const removals = rowsIn(state, webhooksTable).map(({ id }) => ({ kind: "remove-webhook", webhook: id }));
  await applyAllOrFail(restored, removals);
  return { ...filled, state: marketState(restored.market), base: restored.last };
}
