/**
 * Adds the customer, reference and metadata to the stored reply of a repeated hold request. Stored replies omit these,
 * so that erasing a customer need not search them. Unless they were erased, they are read from the hold as it is while
 * active, or as it ended. Memory is asked first: after a change of leader, the retries would overflow the queue of
 * the journal's reader.
 */

import { readChangeRow, schema } from "../../../app/schema.ts";
import { type HoldRow, holdRow, withMetadata } from "../../../features/holds/tables.ts";
import { copyReferenceAndCustomer } from "../../../features/orders/place-order.ts";
import type { PersonalRow } from "../../../market/changes/change.ts";
import { personalRowOf, withoutCustomer } from "../../../market/changes/erased-rows.ts";
import type { Freshness } from "../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import type { ChangeContext } from "../../http/writes/change-context.ts";
import { findHoldInJournal } from "./recorded-hold.ts";

/** If a late payment is due a refund and has a reference, that reference replaces the hold's own. */
const mayHavePaymentReference = ({ marks, reference }: HoldRow): boolean =>
  marks?.refundCause !== undefined && reference !== undefined;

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
  // The journal's index may lack a hold that ended before rules version 8. The change that created it contains the hold
  // or, for a waiting-list offer, the waiting-list entry.
  const completeFromCreation = (): void => {
    const query = { kind: "changes", after: answered.position - 1, limit: 1, withinMs } as const;
    replicas.askList(query, freshness, deadlineMs, (page) => {
      const [made] =
        (page.kind === "rows" && tryReadRows(page.rows, { read: readChangeRow })?.[0]?.changes) || [];
      complete(made && personalRowOf(schema, made));
    });
  };
  replicas.ask({ kind: "hold", hold: answered.hold }, freshness, "replica", deadlineMs, (found) => {
    if (found.kind !== "rows") return complete(undefined);
    const remembered = tryReadRows(found.rows, holdRow)?.[0];
    if (remembered !== undefined && !mayHavePaymentReference(remembered)) return complete(remembered);
    return findHoldInJournal({ replicas }, deadlineMs, answered.hold, found.position, (search) => {
      if (search === undefined) return complete(undefined);
      const { hold, ended } = search;
      if (ended === undefined) return completeFromCreation();
      // An erasure works through the journal page by page, so it may not have reached the row of the hold's end yet.
      // If the hold's newest row has lost the customer, remove the customer here too.
      return complete(ended.customer === hold?.customer ? ended : withoutCustomer(ended));
    });
  });
}
