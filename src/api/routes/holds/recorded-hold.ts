/**
 * Finds an ended hold that is no longer in the market's memory. The on-disk journal records each hold's final state.
 */

import { readChangeRow } from "../../../app/schema.ts";
import type { HoldRow } from "../../../features/holds/tables.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import type { Position } from "../../../lib/units.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import { freshnessAt, type ReadServices } from "../../http/reads/read-services.ts";

export interface JournalHoldSearch {
  /** The journal was searched up to this position. */
  readonly searched: number;
  /** The position of the newest journal row about the hold, or 0 if none was found. */
  readonly recorded: number;
  readonly hold: HoldRow | undefined;
}

/**
 * How many journal rows to request at a time. A hold has few: one for its end, and one for the outcome of each payment.
 */
const rowsPerPage = 10;

/**
 * Searches the journal for the hold whose id is `key`, at least up to position `through`. Calls `then` exactly once,
 * with `undefined` if no replica answers.
 */
export function findHoldInJournal(
  services: Pick<ReadServices, "replicas">,
  deadlineMs: number,
  key: Hash128,
  through: Position,
  then: (search: JournalHoldSearch | undefined) => void,
  before: JournalHoldSearch = { searched: 0, recorded: 0, hold: undefined },
): void {
  const withinMs = requestTimeouts.readDeadlineMs;
  const query = { kind: "changes", key, after: before.searched, limit: rowsPerPage, withinMs } as const;
  services.replicas.askList(query, freshnessAt(through), deadlineMs, (page) => {
    const rows = page.kind === "rows" ? tryReadRows(page.rows, { read: readChangeRow }) : undefined;
    if (page.kind !== "rows" || rows === undefined || page.next === undefined) return then(undefined);
    const { position: recorded = before.recorded, changes = [] } = rows.at(-1) ?? {};
    const hold = changes.flatMap((change) => ("hold" in change ? [change.hold] : [])).at(-1) ?? before.hold;
    const search = { searched: page.next, recorded, hold };
    return page.next < through
      ? findHoldInJournal(services, deadlineMs, key, through, then, search)
      : then(search);
  });
}
