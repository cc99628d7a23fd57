/**
 * A repeated request for a hold shows the hold as it is now, because a buyer must not be charged for one that has ended.
 * Memory is asked first: after a change of leader, the retries would overflow the queue of the journal's reader.
 */

import type { Decision } from "../../../app/schema.ts";
import { type HoldRow, holdRow } from "../../../features/holds/tables.ts";
import type { Freshness } from "../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import type { ChangeContext } from "../../http/writes/change-context.ts";
import { findHoldInJournal } from "./recorded-hold.ts";

/** Calls `then` exactly once, with `undefined` if no replica answers. */
export function completeReplayedHold(
  reply: Extract<Decision, { readonly kind: "hold" }>,
  { replicas, now }: ChangeContext,
  freshness: Freshness,
  then: (reply: Decision | undefined) => void,
): void {
  const deadlineMs = now() + requestTimeouts.readDeadlineMs;
  const { position, hold: answered } = reply;
  const show = (hold: HoldRow | undefined): void =>
    then(hold ? { ...reply, hold } : { kind: "refused", position, refusal: { reason: "hold-not-found" } });
  replicas.ask({ kind: "hold", hold: answered.hold }, freshness, "replica", deadlineMs, (found) => {
    const rows = found.kind === "rows" ? tryReadRows(found.rows, holdRow) : undefined;
    if (found.kind !== "rows" || rows === undefined) return then(undefined);
    if (rows.length > 0) return show(rows[0]);
    return findHoldInJournal({ replicas }, deadlineMs, answered.hold, found.position, (search) =>
      search === undefined ? then(undefined) : show(search.hold),
    );
  });
}
