/**
 * Adds the customer, reference and metadata to the stored reply of a repeated hold request. Stored replies omit these,
 * so that erasing a customer need not search them. They are read from the hold itself, unless they were erased.
 */

import { readChangeRow, schema } from "../../../app/schema.ts";
import type { HoldRow } from "../../../features/holds/tables.ts";
import { holdRow, withMetadata } from "../../../features/holds/tables.ts";
import { copyReferenceAndCustomer } from "../../../features/orders/place-order.ts";
import type { PersonalRow } from "../../../market/changes/change.ts";
import { personalRowOf } from "../../../market/changes/erased-rows.ts";
import type { Freshness } from "../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import type { ChangeContext } from "../../http/writes/change-context.ts";

/**
 * Reads the hold's personal data from a replica, and adds it to `reply`. `freshness` says how up to date that replica
 * must be: it must have applied the repeated request. Calls `then` exactly once, with `undefined` if no replica
 * answers.
 */
export function completeReplayedHold<Reply extends { readonly hold: HoldRow }>(
  reply: Reply,
  { replicas, now }: ChangeContext,
  freshness: Freshness,
  then: (reply: Reply | undefined) => void,
): void {
  const answered = reply.hold;
  const withinMs = requestTimeouts.readDeadlineMs;
  const deadlineMs = now() + withinMs;
  const complete = (stored: (PersonalRow & Pick<HoldRow, "marks">) | undefined): void => {
    const hold = withMetadata(answered, stored?.marks?.metadata);
    if (stored !== undefined) copyReferenceAndCustomer(hold, stored);
    then(stored && { ...reply, hold });
  };
  replicas.ask({ kind: "hold", hold: answered.hold }, freshness, "replica", deadlineMs, (found) => {
    if (found.kind !== "rows") return complete(undefined);
    const remembered = tryReadRows(found.rows, holdRow)?.[0];
    if (remembered !== undefined) return complete(remembered);
    // The hold has ended and is no longer in memory, so read the change that created it from the change feed. That
    // change contains the hold. For a waiting-list offer, it contains the waiting-list entry instead.
    const query = { kind: "changes", after: answered.position - 1, limit: 1, withinMs } as const;
    return replicas.askList(query, freshness, deadlineMs, (page) => {
      const [made] =
        (page.kind === "rows" && tryReadRows(page.rows, { read: readChangeRow })?.[0]?.changes) || [];
      complete(made && personalRowOf(schema, made));
    });
  });
}
