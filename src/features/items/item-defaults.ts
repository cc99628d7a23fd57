/** The market's default settings for new items and new sales, such as whether an item requires shipping. */

import { boolean, constant, integer, nullable, optional, record } from "../../lib/codec.ts";
import { affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import type { ItemDefaults } from "../../market/definition/definition.ts";
import {
  itemDefaultsFields as fields,
  saleUnitsPerBuyerCodec,
} from "../../market/definition/definition-codec.ts";
import { type Market, rowsOf } from "../../market/state/market.ts";
import { reply } from "../../market/state/reply.ts";
import { putRow } from "../../market/state/transaction.ts";
import { table } from "../../market/tables/table.ts";
import { singleItemWork } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";

export const itemDefaultsRow = record("the defaults for new items", fields);

/**
 * This table is empty until the defaults are first changed, and then has one row. While it is empty, the defaults in
 * the market's definition apply.
 */
const defaultsTable = table({
  name: "item_defaults",
  since: integritySince,
  code: 210,
  row: record("the defaults for new items", { id: integer(1, 1, "the row's id"), ...fields }),
  key: ["id"],
});

export const itemDefaultsOf = (market: Market): ItemDefaults =>
  rowsOf(market, defaultsTable).get(1) ?? market.definition?.itemDefaults ?? { requiresShipping: false };

const setDefaultsCommand = command({
  kind: "set-item-defaults",
  code: 212,
  since: integritySince,
  from: "client",
  body: {
    requiresShipping: fields.requiresShipping,
    coversBundles: optional(2, boolean),
    saleUnitsPerBuyer: optional(4, nullable(saleUnitsPerBuyerCodec)),
    /**
     * Tells the market to ignore `requiresShipping` above and keep its current value. This flag exists because the
     * encoding cannot omit that field.
     */
    keepsShipping: optional(8, constant(true)),
  },
  loads: loadsNothing,
  affects: affectsNoItems,
  work: singleItemWork,
  replies: [reply({ kind: "item-defaults", code: 210, fields, remembered: "reply", describe: () => "set" })],
  refusals: [],
  changes: [],
  decide(transaction, change) {
    const before = itemDefaultsOf(transaction.market);
    const { coversBundles, saleUnitsPerBuyer } = { ...before, ...change };
    const defaults: ItemDefaults = {
      requiresShipping: (change.keepsShipping ? before : change).requiresShipping,
      ...(coversBundles && { coversBundles }),
      ...(saleUnitsPerBuyer && { saleUnitsPerBuyer }),
    };
    putRow(transaction, defaultsTable, { id: 1, ...defaults });
    return { kind: "item-defaults", ...defaults } as const;
  },
  describe: ({ requiresShipping, keepsShipping, coversBundles, saleUnitsPerBuyer: units }) =>
    [
      !keepsShipping && `new items require ${requiresShipping ? "" : "no "}shipping`,
      coversBundles !== undefined && `the terms of new items cover ${coversBundles ? "" : "no "}bundles`,
      units !== undefined && `new sales allow ${units ?? "any number of"} units per buyer`,
    ]
      .filter(Boolean)
      .join(", ") || "keep the defaults for new items",
});

const defaultsQuery = query({
  kind: "item-defaults",
  code: 210,
  fields: {},
  row: itemDefaultsRow,
  run: (market) => [itemDefaultsOf(market)],
});

export const itemDefaults = {
  name: "item-defaults",
  tables: [defaultsTable],
  commands: [setDefaultsCommand],
  queries: [defaultsQuery],
} as const satisfies Feature;
