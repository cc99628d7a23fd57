/**
 * Replaces a market whose log is in etcd or PostgreSQL (the *engine*) by a restored market. The engine keeps one *record*
 * of the log's metadata, such as its market and its last index. The restore prepares everything, and then takes effect
 * by one compare-and-swap of that record. A crash before the swap leaves the old market unchanged.
 */

import { join } from "node:path";
import { present } from "../../lib/assert.ts";
import { commandFailure } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import { originOf } from "../../processes/inspection/market-origin.ts";
import { externalLogReader } from "../../processes/inspection/stored-log.ts";
import {
  type OpenedCluster,
  orderReplicaName,
  writeClusterFile,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import { recordReplaced, replaceMarket } from "../../processes/supervisor/hosts/shared-market.ts";
import type { EntryId } from "../../replication/log/port.ts";
import { archiveLogTail, seedArchive } from "../../storage/archive/archive-stopped.ts";
import { backUpFiles } from "../../storage/backup/back-up-files.ts";
import type { RestoreOutput } from "../sources/restore-progress.ts";
import { storeAccepted } from "../survey/accepted-losses.ts";
import type { Survey } from "../survey/survey.ts";
import { type RestoreTarget, restoreInto } from "./restore-market.ts";
import type { RestoreSource } from "./restore-source.ts";

/** Runs `restoreInto` with two extended steps: first `fill` loads the state, and then `beforeCompletion` swaps the record. */
export async function restoreOnEngine(
  { start: settings, cluster: oldMarket, record }: Survey,
  target: RestoreTarget,
  source: RestoreSource,
  output: RestoreOutput,
): Promise<void> {
  const url = present(settings.engineUrl, "an engine");
  const archive = settings.location;
  const oldId = oldMarket?.file.cluster;
  const { directory } = target;
  // The entry after which the new log begins. `fill` sets it.
  let base: EntryId = { index: logIndex(0), term: term(0) };
  const fill: RestoreSource["fill"] = async (store) => {
    const filled = await source.fill(store);
    // The new log begins above the old log's last index, so ordinary trimming later removes the old entries.
    const oldLastIndex = record?.last ?? 0;
    base = { ...filled.base, index: logIndex(Math.max(filled.base.index, oldLastIndex) + 1) };
    // Install the same state again, so that the store has it at the new index.
    await store.flush();
    await (await store.beginCopy()).install(base.index, base.term, filled.state);
    return { ...filled, base };
  };
  const beforeCompletion = async (restored: OpenedCluster): Promise<void> => {
    const [{ cluster: newId, replicas }, { tokenHash }] = [restored.file, source.origin];
    await target.beforeCompletion?.(restored);
    if (archive !== undefined) {
      // Archive the old log's last entries, so that the old market stays restorable. If they differ from the archived ones,
      // the source's location becomes ambiguous, so this must wait until the source has been read. `oldEnd` is `ID@INDEX`.
      const oldEnd =
        oldId !== undefined && record && (await archiveLogTail(archive, oldId, externalLogReader(url)));
      // A market refuses to start if the archive has irreversible changes that it lacks, unless it has *accepted* going on
      // without them. So the new market accepts the loss of the old one's entries up to `oldEnd`. And in case the swap
      // fails, the old market accepts the loss of the new one's first snapshot, which is archived next.
      if (oldEnd) await storeAccepted(settings, newId, [oldEnd]);
      await storeAccepted(settings, oldId, [`${newId}@${base.index}`]);
      const replica = replicaId(present(replicas?.[0], "a replica").id);
      const files = {
        directory: join(directory, orderReplicaName(replica)),
        identity: { cluster: newId, replica },
      };
      const origin = originOf(restored, tokenHash);
      await seedArchive(archive, origin, (fullCopy) => backUpFiles(files, origin, fullCopy));
    }
    // After earlier restores, the engine, this disk and the source may each have another market. All are replaced.
    const replacedIds = [record?.cluster, oldId, source.origin.cluster].flatMap((id) => id ?? []);
    await recordReplaced(url, newId, replacedIds);
    // Writing `cluster.json` now lets a start find the new market after a crash just after the swap. But if the restore fills
    // the current data directory, the file would block `recover` after a failed swap, so `restoreInto` writes it afterwards.
    if (directory !== settings.data) writeClusterFile(directory, restored.file);
    if (await replaceMarket(url, record, { ...restored, base, tokenHash })) return;
    throw commandFailure(
      "The market was not replaced, because a host or another recovery has written to its log meanwhile.",
      `Stop every host, and run ${quoteCommand("recover")} again.`,
    );
  };
  // The swap in `replaceMarket` begins the new log, so `beginLog` has nothing to do.
  await restoreInto({ ...target, beginLog: async () => {}, beforeCompletion }, { ...source, fill }, output);
}
