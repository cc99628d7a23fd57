/**
 * The imports feature, which adds and changes many items atomically. This file declares the commands, and rules.ts
 * decides them.
 */

import { boolean, constant, optional, varint } from "../../lib/codec.ts";
import { affectsAllItems, affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { tableIndexOf } from "../../market/state/market.ts";
import { hash } from "../../market/values/field-codecs.ts";
import { workPerTurn } from "../../market/values/work.ts";
import { journalSince } from "../../market/versions.ts";
import { locationAdded } from "../items/add-location.ts";
import { itemAdded, itemChanged } from "../items/changes.ts";
import { deliveryNameTaken, stockDelivery } from "./deliveries.ts";
import { decodeImportRows, importRows, minRulesForRows } from "./import-rows.ts";
import { importSubcommands } from "./operation.ts";
import {
  applyImport,
  commitImport,
  dropIdleImport,
  importRefusals,
  importReply,
  importRules,
  stageImport,
} from "./rules.ts";
import { importerTable, stagedPartsTable } from "./tables.ts";

const commandDefaults = { since: journalSince, loads: loadsNothing, replies: [importReply] } as const;

/** Decoding and checking this many bytes of import rows costs about one work unit (roughly a microsecond). */
const bytesPerWorkUnit = 10;

/** Stages the next part of an import without changing any item. The first part begins the import. */
const stageCommand = command({
  ...commandDefaults,
  kind: "stage-import",
  code: 23,
  since: ({ rows }) => minRulesForRows(rows),
  from: "client",
  body: {
    /** The import's random id. */
    import: hash,
    /** The index of this part within the import, counted from 0. */
    part: varint(),
    rows: importRows,
  },
  later: { code: 171, body: { isDryRun: optional(1, constant(true)) } },
  problem: ({ rows }) => (rows.length === 0 ? "an import part has no rows" : undefined),
  affects: affectsNoItems,
  work: ({ rows }) => rows.length / bytesPerWorkUnit,
  refusals: importRefusals,
  changes: [],
  decide: (transaction, part) => stageImport(transaction, part.import, part.part, part.rows, part.isDryRun),
  describe: ({ part, rows }) => `part ${part + 1} of an import: ${[...decodeImportRows(rows)].length} items`,
});

/**
 * Accepts or refuses a staged import as a whole. Stock reductions take effect at once; `apply-import` commands make the
 * other changes.
 */
const commitCommand = command({
  ...commandDefaults,
  kind: "commit-import",
  code: 24,
  from: "client",
  body: { import: hash, parts: varint() },
  later: { code: 170, body: { isDryRun: optional(1, constant(true)), delivery: optional(2, stockDelivery) } },
  affects: (request, writeSet) => (request.isDryRun ? undefined : affectsAllItems(request, writeSet)),
  work: workPerTurn,
  isLong: true,
  refusals: [...importRefusals, deliveryNameTaken],
  changes: [itemChanged],
  decide: (transaction, request) =>
    commitImport(transaction, request.import, request.parts, request.isDryRun, request.delivery),
  describe: ({ parts, isDryRun, delivery }) =>
    `${isDryRun ? "check" : "accept"} an import of ${parts} parts${delivery ? `: the delivery ${JSON.stringify(delivery.name)}` : ""}`,
});

/**
 * Applies the next part of the accepted import, if there is one. If the importing front-end dies, the leader proposes
 * this command itself.
 */
const applyCommand = command({
  ...commandDefaults,
  kind: "apply-import",
  code: 25,
  from: "frontend",
  body: {},
  due: (market) => tableIndexOf(market, stagedPartsTable).isAccepted,
  isBackground: true,
  affects(_, writeSet) {
    writeSet.all = true;
    writeSet.forecast.renames++;
    writeSet.forecast.relinks++;
  },
  work: workPerTurn,
  isLong: true,
  refusals: [],
  changes: [itemAdded, itemChanged, locationAdded],
  decide: (transaction) => ({ kind: "import", parts: applyImport(transaction) }) as const,
  describe: () => "carry out a part of the import",
});

/**
 * Whether any item is a variant of a product or a bundle. Only then does an export include the columns for products and
 * components.
 */
const hasLinkedItemsQuery = query({
  kind: "has-links",
  code: 60,
  fields: {},
  row: boolean,
  run: ({ variants, users }) => [variants.size + users.size > 0],
});

export const imports = {
  name: "imports",
  rules: importRules,
  tables: [stagedPartsTable, importerTable],
  commands: [stageCommand, commitCommand, applyCommand],
  queries: [hasLinkedItemsQuery],
  subcommands: importSubcommands,
  tick: { changes: [], affects: affectsNoItems, run: dropIdleImport },
} as const satisfies Feature;
