/**
 * The waiting room, which makes buyers queue for the items of a sale.
 *
 * Waiting buyers are not stored in the log. Each buyer has a ticket, signed by a front-end, with their rank in the
 * queue (api/services/waiting-room/ticket.ts). The leader logs only a threshold (pace.ts), and buyers with a lower rank
 * may buy (gate.ts).
 *
 * Each front-end remembers who has polled recently (api/services/waiting-room/room.ts), and reports their ranks to the
 * leader (census.ts). A buyer who stops polling counts as absent, but keeps their rank. The leader admits one present
 * buyer per free unit, less the admitted buyers who may still buy. With `unitsPerBuyer`, it counts that many units
 * for each admitted buyer (promised-units.ts).
 *
 * The threshold is logged with the leader's once-a-second tick. So are promises not to admit certain ranks before a
 * given time, which let those buyers poll less often (barriers.ts).
 */

import { constant, list, optional, varint } from "../../lib/codec.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { ticks } from "../../lib/units.ts";
import { affectsNoItems, command, excludeFromRetryHash, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { type Item, type Market, resolveItem, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { putRow, recordChange, removeRows, type Transaction } from "../../market/state/transaction.ts";
import { unknownItem } from "../../market/stock/stock-refusals.ts";
import { itemName } from "../../market/values/field-codecs.ts";
import { foldName } from "../../market/values/names.ts";
import { unknownLinesWork, workPerTurn } from "../../market/values/work.ts";
import { correctionsSince, integritySince, recordedFactsSince, salesSince } from "../../market/versions.ts";
import { extraTickPerHold } from "../holds/tables.ts";
import { itemDefaultsOf } from "../items/item-defaults.ts";
import { unknownProduct } from "../items/products.ts";
import { barrierRules, lowestBlockedRank, withBarriers } from "./barriers.ts";
import { salesCoveringItem } from "./gate.ts";
import { admissionStep, nextAdmissionSteps } from "./pace.ts";
import { issueAdmission, issuedAdmissionsTable } from "./presale.ts";
import { suggestUnitsPerBuyer } from "./proposed-units.ts";
import { saleQueries } from "./queries.ts";
import {
  noUnitsPerBuyer,
  saleChanged,
  saleChangeRefusals,
  saleCreationRefusals,
  saleOpened,
  saleReply,
} from "./replies.ts";
import { itemsOfSale, type WaitingListDemand } from "./stock.ts";
import { saleSubcommands } from "./subcommands.ts";
import {
  admissionThresholdOf,
  findSale,
  isPaused,
  pacing,
  publicSaleFields,
  type SaleRow,
  saleLimits,
  salesTable,
  toPublicSale,
  unitsPerBuyer,
  usedAdmissionsTable,
} from "./tables.ts";

const commandDefaults = { since: salesSince, loads: loadsNothing, affects: affectsNoItems } as const;

function buildSaleReply(market: Market, sale: SaleRow) {
  return { kind: "sale", sale: toPublicSale(market, sale), time: market.time } as const;
}

function storeSale(transaction: Transaction, sale: SaleRow): ReturnType<typeof buildSaleReply> {
  const { kind, ...fields } = buildSaleReply(transaction.market, sale);
  putRow(transaction, salesTable, sale);
  recordChange(transaction, saleChanged, fields);
  return { kind, ...fields };
}

/**
 * How far a new sale's opening time may lie in the past. A time that is a few minutes old means "now". An older one is
 * a wrong date or time zone, and is `refused`, because an opening cannot be undone. Rules before version 17 only
 * `replaced` a time with the current one, because a buyer's place encodes the time since the opening in few bits.
 */
const openingAgeMsMax = { refused: 10 * 60_000, replaced: 24 * 3_600_000 } as const;

/**
 * Finds a running sale that shares an item with `items`. Sales must not overlap, because a request can carry the
 * admission ticket of only one sale.
 */
function findOverlappingSale(
  market: Market,
  items: readonly Item[],
): { readonly sale: string; readonly name: string } | undefined {
  for (const item of items) {
    const [other] = salesCoveringItem(market, item);
    if (other !== undefined) return { sale: other.name, name: item.name };
  }
  const used = new Set(items.flatMap(({ id }) => (market.users.has(id) ? id : [])));
  for (const other of used.size === 0
    ? []
    : rowsOf(market, salesTable).all(({ state }) => state !== "ended")) {
    const user = itemsOfSale(market, other).find(({ links }) => links?.uses?.some(({ id }) => used.has(id)));
    if (user !== undefined) return { sale: other.name, name: user.name };
  }
  return undefined;
}

const createCommand = command({
  ...commandDefaults,
  kind: "create-sale",
  code: 100,
  since: salesSince,
  from: "client",
  body: {
    name: publicSaleFields.name,
    items: list(itemName, 0, saleLimits.items, "a number of items"),
    products: publicSaleFields.products,
    /** If absent, the sale opens immediately. */
    opensAt: optional(1, varint()),
    admissionSeconds: publicSaleFields.admissionSeconds,
    presale: optional(2, constant(true)),
    unitsPerBuyer: optional(4, unitsPerBuyer),
    pacing: optional(8, pacing),
    nonce: excludeFromRetryHash(publicSaleFields.nonce),
    seedHash: excludeFromRetryHash(publicSaleFields.seedHash),
  },
  work: workPerTurn,
  replies: [saleReply],
  refusals: [...saleCreationRefusals, noUnitsPerBuyer, unknownItem, unknownProduct],
  changes: [saleChanged],
  decide(transaction, { name, admissionSeconds, nonce, seedHash, ...request }) {
    const { market } = transaction;
    const { byName } = tableIndexOf(market, salesTable);
    if (byName.has(foldName(name))) return { reason: "sale-exists", sale: name } as const;
    if (byName.size >= saleLimits.running) return { reason: "too-many-sales" } as const;
    const isLate = (request.opensAt ?? market.time) < market.time - openingAgeMsMax.refused;
    if (isLate && market.rules.version >= recordedFactsSince) return { reason: "opening-passed" } as const;
    const found = new Set<Item>();
    for (const given of request.items) {
      const item = resolveItem(market, { kind: "name", name: given });
      if (item === undefined) return { reason: "item-not-found", item: given } as const;
      found.add(item);
    }
    const products = new Set<string>();
    for (const given of request.products) {
      const product = variantsOf(market, given)[0]?.links?.product;
      if (product === undefined) return { reason: "product-not-found", product: given } as const;
      products.add(product.name);
    }
    const goods = {
      items: Array.from(found, (item) => ({ id: item.id, name: item.name })),
      products: [...products],
    };
    const overlap = findOverlappingSale(market, itemsOfSale(market, goods));
    if (overlap !== undefined) return { reason: "sale-overlaps", ...overlap } as const;
    const { saleUnitsPerBuyer } = itemDefaultsOf(market);
    const units =
      request.unitsPerBuyer ?? (saleUnitsPerBuyer && suggestUnitsPerBuyer(market, goods, saleUnitsPerBuyer));
    if (request.pacing === "scarcest" && !units) return { reason: "no-units-per-buyer", sale: name } as const;
    const { opensAt = 0 } = request;
    const all = rowsOf(market, salesTable);
    const [oldest] = all.size < saleLimits.kept ? [] : all.all(({ state }) => state === "ended");
    if (oldest !== undefined) removeRows(transaction, salesTable, oldest.id);
    return storeSale(transaction, {
      ...{
        id: market.position,
        name,
        state: "running",
        ...goods,
        ...(request.presale && { issued: 0 }),
        ...(units && { unitsPerBuyer: units }),
        ...(request.pacing && { pacing: request.pacing }),
        opensAt: opensAt < market.time - openingAgeMsMax.replaced ? market.time : opensAt,
      },
      ...{
        admissionSeconds,
        nonce,
        seedHash,
        admitted: 0,
        buyers: 0,
        waves: [],
        hasQueue: true,
        frontends: [],
      },
    });
  },
  describe: ({ name, items, products }) => `create sale ${name} of ${[...items, ...products].join(", ")}`,
});

const actionNames = { running: "resume", paused: "pause", ended: "end" } as const;

const changeCommand = command({
  ...commandDefaults,
  kind: "change-sale",
  code: 101,
  from: "client",
  body: { name: publicSaleFields.name, state: publicSaleFields.state },
  work: workPerTurn,
  replies: [saleReply],
  refusals: saleChangeRefusals,
  changes: [saleChanged],
  decide(transaction, { name, state }) {
    const { market } = transaction;
    const sale = findSale(market, name);
    if (sale === undefined) return { reason: "sale-not-found", sale: name } as const;
    if (sale.state === state) return buildSaleReply(market, sale);
    if (sale.state === "ended") return { reason: "sale-ended", sale: sale.name } as const;
    if (state !== "ended") return storeSale(transaction, { ...sale, state });
    const facts = toPublicSale(market, sale);
    if (sale.issued) removeRows(transaction, issuedAdmissionsTable, sale.id);
    if (facts.buyers > 0) removeRows(transaction, usedAdmissionsTable, sale.id);
    return storeSale(transaction, { ...facts, state, waves: [], hasQueue: false, frontends: [] });
  },
  describe: ({ name, state }) => `${actionNames[state]} sale ${name}`,
});

/**
 * Changes the opening time of a sale that has not opened yet. Buyers keep their places in the queue: the place of a
 * buyer who arrives early depends on the sale's nonce and the customer, not on the opening time.
 */
const rescheduleCommand = command({
  ...commandDefaults,
  kind: "reschedule-sale",
  code: 131,
  since: integritySince,
  from: "client",
  body: { name: publicSaleFields.name, opensAt: publicSaleFields.opensAt },
  work: unknownLinesWork,
  replies: [saleReply],
  refusals: [...saleChangeRefusals, saleOpened],
  changes: [saleChanged],
  decide(transaction, { name, opensAt }) {
    const { market } = transaction;
    const sale = findSale(market, name);
    if (sale === undefined) return { reason: "sale-not-found", sale: name } as const;
    if (sale.state === "ended") return { reason: "sale-ended", sale: sale.name } as const;
    // A sale that has admitted buyers (`waves`) has opened, even if the clock was since set back to before `opensAt`.
    if (market.time >= sale.opensAt || sale.waves.length > 0)
      return { reason: "sale-opened", sale: sale.name } as const;
    return storeSale(transaction, { ...sale, opensAt: Math.max(opensAt, market.time) });
  },
  describe: ({ name, opensAt }) => `open sale ${name} at ${opensAt}`,
});

const changeAdmissionPacingCommand = command({
  ...commandDefaults,
  kind: "pace-sale",
  code: 235,
  since: correctionsSince,
  from: "client",
  body: { name: publicSaleFields.name, pacing },
  work: unknownLinesWork,
  replies: [saleReply],
  refusals: [...saleChangeRefusals, noUnitsPerBuyer],
  changes: [saleChanged],
  decide(transaction, request) {
    const sale = findSale(transaction.market, request.name);
    if (sale === undefined) return { reason: "sale-not-found", sale: request.name } as const;
    if (sale.state === "ended") return { reason: "sale-ended", sale: sale.name } as const;
    if (request.pacing === "scarcest" && sale.unitsPerBuyer === undefined)
      return { reason: "no-units-per-buyer", sale: sale.name } as const;
    return storeSale(transaction, { ...sale, pacing: request.pacing });
  },
  describe: (request) => `pace sale ${request.name} by its ${request.pacing} stock`,
});

/**
 * The command with which the leader admits more buyers from the queues of running sales. It has one step for each sale.
 * The state may have changed since the leader computed the steps, so `decide` checks them again.
 */
const defineAdmitCommand = (unitsAwaited: WaitingListDemand) =>
  command({
    ...commandDefaults,
    kind: "admit",
    code: 102,
    since: salesSince,
    from: "leader",
    body: { steps: list(admissionStep, 1, saleLimits.running, "a number of sales") },
    propose(market) {
      const steps = nextAdmissionSteps(market, unitsAwaited);
      return steps.length === 0 ? undefined : { steps };
    },
    work: ({ steps }) => unknownLinesWork * steps.length,
    replies: [],
    refusals: [],
    changes: [],
    decide(transaction, { steps }) {
      const { market } = transaction;
      for (const { sale: id, below, count, hasQueue, frontends, barriers = [] } of steps) {
        const sale = rowsOf(market, salesTable).get(id);
        if (sale === undefined || sale.state === "ended") continue;
        const isAdmitting = sale.state === "running" && market.time >= sale.opensAt;
        const rises =
          isAdmitting && below > admissionThresholdOf(sale) && below <= lowestBlockedRank(sale, market.ticks);
        const expires = ticks(market.ticks + sale.admissionSeconds + extraTickPerHold);
        // Buyers are admitted in waves, each of which expires. Drop all expired waves but the last, which marks the
        // rank below which buyers have missed their turn.
        const first = Math.max(
          0,
          sale.waves.findLastIndex((wave) => wave.expires <= market.ticks),
        );
        const raised = rises && {
          waves: [...sale.waves.slice(first), { below, expires }],
          ...(sale.unitsPerBuyer && { waveCounts: [...(sale.waveCounts?.slice(first) ?? []), count] }),
          admitted: sale.admitted + count,
        };
        putRow(transaction, salesTable, {
          ...withBarriers(sale, barriers, market.ticks),
          ...raised,
          hasQueue,
          frontends,
        });
      }
    },
    describe: ({ steps }) =>
      steps
        .map(
          ({ sale, below, count, hasQueue, frontends, barriers }) =>
            (count > 0
              ? `sale ${sale}: admit ${count}, ranks below ${below}`
              : `sale ${sale}: ${hasQueue ? "a queue" : "no queue"}, front-ends reporting: ${frontends.length}`) +
            (barriers === undefined ? "" : `, barriers: ${barriers.length}`),
        )
        .join("; "),
  });

/**
 * Creates the waiting-room feature. `unitsAwaited` reports the demand on the waiting lists. It is a parameter to avoid
 * an import cycle, because the waiting lists import this feature.
 */
export const waitingRoom = (unitsAwaited: WaitingListDemand) =>
  ({
    name: "sales",
    rules: barrierRules,
    tables: [salesTable, usedAdmissionsTable, issuedAdmissionsTable],
    commands: [
      createCommand,
      changeCommand,
      defineAdmitCommand(unitsAwaited),
      rescheduleCommand,
      issueAdmission,
      changeAdmissionPacingCommand,
    ],
    queries: saleQueries,
    subcommands: saleSubcommands,
    paused: (market) =>
      rowsOf(market, salesTable)
        .all(isPaused)
        .map(({ name, state }) => ({
          ...(state === "paused" && { severity: "notice" as const }),
          title: `The sale ${name} is paused`,
          meaning: `${state === "suspended" ? "A restore has paused it, and may hold its queue for the market's first ten minutes. " : ""}No further buyers are admitted.`,
          advice: `Run ${quoteCommand("sale", `resume ${quoteForShell(name)}`)}, or ${quoteCommand("sale", `end ${quoteForShell(name)}`)}.`,
        })),
  }) as const satisfies Feature;
