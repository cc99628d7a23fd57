/** The terms that new items get unless they say otherwise. */

import { flag, integer, record } from "../../lib/codec.ts";
import { command, noItems, nothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { type Market, rowsOf } from "../../market/state/market.ts";
import { reply } from "../../market/state/reply.ts";
import { putRow } from "../../market/state/transaction.ts";
import { table } from "../../market/tables/table.ts";
import { smallWork } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";

const fields = { requiresShipping: flag(1) };
export const defaultsRow = record("the defaults for new items", fields);

/** It has one row once the defaults were set. */
const defaultsTable = table({
  name: "item_defaults",
  since: integritySince,
  code: 210,
  row: record("the defaults for new items", { id: integer(1, 1, "the row's id"), ...fields }),
  key: ["id"],
});

export const shipsByDefault = (market: Market): boolean =>
  rowsOf(market, defaultsTable).get(1)?.requiresShipping === true;

const setDefaults = command({
  kind: "set-item-defaults",
  code: 212,
  since: integritySince,
  from: "client",
  body: fields,
  loads: nothing,
  affects: noItems,
  work: smallWork,
  replies: [reply({ kind: "item-defaults", code: 210, fields, remembered: "reply", describe: () => "set" })],
  refusals: [],
  changes: [],
  decide(transaction, { requiresShipping }) {
    putRow(transaction, defaultsTable, { id: 1, requiresShipping });
    return { kind: "item-defaults", requiresShipping } as const;
  },
  describe: ({ requiresShipping }) => `new items require ${requiresShipping ? "" : "no "}shipping`,
});

const defaultsQuery = query({
  kind: "item-defaults",
  code: 210,
  fields: {},
  row: defaultsRow,
  run: (market) => [{ requiresShipping: shipsByDefault(market) }],
});

export const itemDefaults = {
  name: "item-defaults",
  tables: [defaultsTable],
  commands: [setDefaults],
  queries: [defaultsQuery],
} as const satisfies Feature;
