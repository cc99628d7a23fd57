/** Finds a hold that the market has forgotten. The journal has every hold as it ended. */

import { readChangeRow } from "../../../app/schema.ts";
import type { HoldRow } from "../../../features/holds/tables.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import type { Position } from "../../../lib/units.ts";
import { orderTimes } from "../../../protocol/request-deadlines.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import { freshnessAt, type ReadServices } from "../../http/reads/read-services.ts";
import { type HttpContext, readDeadlineMs } from "../../http/request/http-context.ts";

export interface Search {
  /** The journal was searched up to this position. */
  readonly searched: number;
  /** The position of the hold's newest row, or 0. */
  readonly recorded: number;
  readonly hold: HoldRow | undefined;
}

/** A hold has few rows: its end, and the outcomes of its payments. */
const rowsPerPage = 10;

/** Searches at least up to `through`. Calls `then` exactly once; with `undefined` if no replica answers. */
export function findRecordedHold(
  services: Pick<ReadServices, "replicas">,
  http: HttpContext,
  key: Hash128,
  through: Position,
  then: (search: Search | undefined) => void,
  before: Search = { searched: 0, recorded: 0, hold: undefined },
): void {
  const withinMs = orderTimes.readDeadlineMs;
  const query = { kind: "changes", key, after: before.searched, limit: rowsPerPage, withinMs } as const;
  services.replicas.askList(query, freshnessAt(through), readDeadlineMs(http), (page) => {
    const rows = page.kind === "rows" ? tryReadRows(page.rows, { read: readChangeRow }) : undefined;
    if (page.kind !== "rows" || rows === undefined || page.next === undefined) return then(undefined);
    const { position: recorded = before.recorded, changes = [] } = rows.at(-1) ?? {};
    const hold = changes.flatMap((change) => ("hold" in change ? [change.hold] : [])).at(-1) ?? before.hold;
    const search = { searched: page.next, recorded, hold };
    return page.next < through ? findRecordedHold(services, http, key, through, then, search) : then(search);
  });
}
