/**
 * Defines which changes have effects outside the market, such as orders and shipments. A market that loses such changes
 * in a restore may sell, ship or pay twice.
 */

import { carriedKinds } from "../../../app/carried-changes.ts";
import { type JournalChange, schema } from "../../../app/schema.ts";
import type { AnyChange, ChangeRow } from "../../../market/changes/change.ts";

/**
 * The actor that is recorded for the commands that a restore adds. The API key id 0 stands for the operator's own
 * token.
 */
export const restoreActor = { key: { id: 0, name: "restore" } };

const irreversibleKinds = new Set<string>([
  ...(["order-placed", "hold-made"] satisfies JournalChange["kind"][]),
  ...carriedKinds,
  ...schema.features.flatMap(({ rewind }) => rewind?.final?.map(({ change }) => change.name) ?? []),
]);

/**
 * Whether a change has effects outside the market, which a restore cannot undo. Making a hold counts, because the buyer
 * may already be paying.
 */
export const isIrreversible = ({ kind }: AnyChange): boolean => irreversibleKinds.has(kind);

/**
 * Whether this row of the change feed was added by a restore. Such a row is not a new change: it repeats one that an
 * earlier copy of the market made.
 */
export const isFromRestore = ({ changes }: ChangeRow<JournalChange>): boolean =>
  changes.some(
    (change) =>
      change.kind === "acted" &&
      change.key?.id === restoreActor.key.id &&
      change.key.name === restoreActor.key.name,
  );

/** The commands that front-ends submit without a request. */
const routineKinds: readonly string[] = ["start-access", "report-webhooks", "open-session", "acknowledge"];

/** Whether a client or an operator has asked for this command. An idle market has no such commands. */
export const isRequest = (command: { readonly kind: string }): boolean =>
  schema.kindOf(command).from !== "leader" && !routineKinds.includes(command.kind);
