/** Says which changes have effects outside the market. A market that loses such changes may sell, ship or pay twice. */

import { carriedKinds } from "../../../app/carried-changes.ts";
import { type JournalChange, schema } from "../../../app/schema.ts";
import type { AnyChange, ChangeRow } from "../../../market/changes/change.ts";

/** The actor of the commands that a restore adds. The id 0 stands for the operator's own token. */
export const restoreActor = { key: { id: 0, name: "restore" } };

const irreversibleKinds = new Set<string>([
  ...(["order-placed", "hold-made"] satisfies JournalChange["kind"][]),
  ...carriedKinds,
  ...schema.features.flatMap(({ rewind }) => rewind?.final?.map(({ change }) => change.name) ?? []),
]);

/** Whether a change has effects outside the market. A hold does, because its payment may be in progress. */
export const isIrreversible = ({ kind }: AnyChange): boolean => irreversibleKinds.has(kind);

/** Whether a restore has added this row. It then only repeats what a related market has done. */
export const isFromRestore = ({ changes }: ChangeRow<JournalChange>): boolean =>
  changes.some(
    (change) =>
      change.kind === "acted" &&
      change.key?.id === restoreActor.key.id &&
      change.key.name === restoreActor.key.name,
  );
