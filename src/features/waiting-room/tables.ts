/**
 * The tables of sales, and of the admissions that buyers have used. Waiting buyers are not stored: each has a rank (a
 * place in the queue), and the sale stores only the rank up to which buyers are admitted.
 */
import {
  boolean,
  type CodecValue,
  choice,
  extendedRecord,
  integer,
  list,
  optional,
  record,
  varint,
} from "../../lib/codec.ts";
import { ticks as asTicks, type ItemId, type Ticks } from "../../lib/units.ts";
import { productName } from "../../market/items/item-links.ts";
import { type Item, itemWithId, type Market, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { type TableIndex, table } from "../../market/tables/table.ts";
import { commandPosition, existingItemId, hash, itemName, text } from "../../market/values/field-codecs.ts";
import { foldName } from "../../market/values/names.ts";
import { safeDefaultsSince, salesSince } from "../../market/versions.ts";
import { linkRules } from "../items/link-edit.ts";

export const saleLimits = {
  /** Maximum number of sales that have not ended. */
  running: 100,
  /** Maximum number of stored sales. Beyond it, the oldest ended sale is deleted. */
  kept: 500,
  /** Maximum number of items in one sale. */
  items: 200,
  products: 200,
  admissionSecondsMin: 10,
  admissionSecondsMax: 900,
  unitsPerBuyerMax: 1_000_000,
  admittedPerTick: 2_000,
  /**
   * The maximum duration of a barrier, which delays the admission of buyers far back in the queue (barriers.ts). Every
   * buyer's polling interval is shorter than this.
   */
  barrierTicks: 600,
  /** Maximum number of front-ends whose reports of waiting buyers the leader uses. */
  frontends: 256,
  /** Maximum number of admissions that buyers have used, summed over all running sales. Each is stored as a row. */
  uses: 1_000_000,
  /** Maximum number of customers with a presale admission, in all running sales. */
  issued: 250_000,
} as const;

/** The fields of a sale that the API and the feed show. */
export const publicSaleFields = {
  /** The position of the command that created the sale. */
  id: commandPosition,
  name: text("a sale's name"),
  state: choice(["running", "paused", "ended"]),
  /** The stored item names may be outdated. `toPublicSale` returns the current names. */
  items: list(
    record("an item", { id: existingItemId, name: itemName }),
    0,
    saleLimits.items,
    "a number of items",
  ),
  products: list(productName, 0, saleLimits.products, "a number of products"),
  /** When the sale opens, in Unix milliseconds. */
  opensAt: varint(),
  admissionSeconds: integer(
    saleLimits.admissionSecondsMin,
    saleLimits.admissionSecondsMax,
    "an admission's length",
  ),
  /**
   * A random value. Together with the market's secret, it determines the seed of the lottery that orders the buyers in
   * the queue.
   */
  nonce: hash,
  seedHash: text("a hash"),
  /** How many buyers have been admitted from the queue. */
  admitted: varint(),
  /** How many buyers have used an admission. A running sale stores 0, and `toPublicSale` computes the number. */
  buyers: varint(),
};

export const unitsPerBuyer = integer(1, saleLimits.unitsPerBuyerMax, "a number of units");

export const admissionPacingModes = ["scarcest", "total"] as const;
export const pacing = choice(admissionPacingModes);

const optionalSaleFields = {
  /**
   * How many customers the shop's server has allowed to skip the queue. Only a sale with `presale` set has this field.
   */
  issued: optional(1, varint()),
  /** How many units one admission can take. */
  unitsPerBuyer: optional(2, unitsPerBuyer),
  /**
   * Which stock determines how many buyers are admitted: that of the sale's scarcest item, or the total of all its
   * items. If the operator has not chosen, the field is absent and `total` applies.
   */
  pacing: optional(8, pacing),
};

export const publicSaleRow = extendedRecord(record("a sale", publicSaleFields), 1, optionalSaleFields);
export type PublicSale = CodecValue<typeof publicSaleRow>;

export const frontendIds = list(varint(), 0, saleLimits.frontends, "a number of front-ends");

/**
 * A promise that no buyer at place `rank` or further back in the queue is admitted before the tick `until`, so that
 * those buyers can poll less often (barriers.ts).
 */
const barrier = record("a barrier", { rank: varint(), until: varint<Ticks>() });
export type Barrier = CodecValue<typeof barrier>;

/**
 * The sale's barriers, each of which delays the admission of buyers at or behind a given rank. They are sorted so that
 * both `rank` and `until` increase.
 */
export const barriersField = { barriers: optional(16, list(barrier, 1)) };

/** The fields of a sale that front-ends receive. */
const frontendSaleFields = {
  ...publicSaleFields,
  /**
   * The groups of buyers that were admitted together, oldest first. A wave covers the places in the queue from the
   * previous wave's `below` up to its own. Its admissions last until the tick `expires`.
   */
  waves: list(record("a wave", { below: varint(), expires: varint<Ticks>() })),
  /**
   * Whether the sale still needed its free units when the leader last updated it, either for queued buyers or for
   * admitted ones. If so, no units are offered to waiting lists.
   */
  hasQueue: boolean,
  /**
   * The ids of the front-ends that had waiting buyers when the leader last updated the sale. A new leader waits for
   * their reports before it admits anybody.
   */
  frontends: frontendIds,
};

export const frontendSaleRow = extendedRecord(record("a sale", frontendSaleFields), 1, {
  ...optionalSaleFields,
  ...barriersField,
});

/** From this rules version on, a sale that a restore has paused is stored as `suspended`. Clients see `paused`. */
const minRulesForSuspendedState = 9;

const saleRow = extendedRecord(
  record("a sale", {
    ...frontendSaleFields,
    state: choice(["running", "paused", "ended", "suspended"]),
  }),
  1,
  {
    ...optionalSaleFields,
    /**
     * For each of `waves` (groups of buyers admitted together), the number of buyers in it. Only a sale with
     * `unitsPerBuyer` has this field.
     */
    waveCounts: optional(4, list(varint(), 1)),
    ...barriersField,
  },
);
export type SaleRow = CodecValue<typeof saleRow>;

export const isPaused = ({ state }: SaleRow): boolean => state === "paused" || state === "suspended";

/**
 * Returns how far a sale's queue has advanced: all buyers with a rank (place in the queue) below this have been
 * admitted.
 */
export const admissionThresholdOf = ({ waves }: SaleRow): number => waves.at(-1)?.below ?? 0;

/**
 * Returns a threshold rank (place in the queue). At the tick `ticks`, the admissions of all buyers below it have
 * expired.
 */
export const missedRankThreshold = ({ waves }: SaleRow, ticks: number): number =>
  waves.findLast(({ expires }) => expires <= ticks)?.below ?? 0;

/**
 * Returns the status of the buyer at this place in the queue (`rank`): the number of ticks until their admission
 * expires, "waiting" if they are not admitted yet, or "missed" if it has expired.
 */
export function admissionStatusOf(
  { waves }: SaleRow,
  rank: number,
  ticks: number,
): number | "waiting" | "missed" {
  const wave = waves.find(({ below }) => rank < below);
  if (wave === undefined) return "waiting";
  return wave.expires > ticks ? wave.expires - ticks : "missed";
}

/** Indexes the sales that have not ended. */
class SaleIndex implements TableIndex<SaleRow> {
  readonly byName = new Map<string, SaleRow>();
  /** The sales, keyed by an item's id, or by a product's case-folded name. */
  readonly byGoods = new Map<ItemId | string, SaleRow>();

  constructor(rows: readonly SaleRow[]) {
    for (const row of rows) this.replace(undefined, row);
  }

  replace(before: SaleRow | undefined, after: SaleRow | undefined): void {
    if (before !== undefined && before.state !== "ended") {
      this.byName.delete(foldName(before.name));
      for (const key of itemAndProductKeys(before)) this.byGoods.delete(key);
    }
    if (after === undefined || after.state === "ended") return;
    this.byName.set(foldName(after.name), after);
    for (const key of itemAndProductKeys(after)) this.byGoods.set(key, after);
  }
}

const itemAndProductKeys = ({ items, products }: SaleRow) => [
  ...items.map(({ id }) => id),
  ...products.map(foldName),
];

export const salesTable = table({
  name: "sales",
  since: salesSince,
  code: 100,
  row: saleRow,
  key: ["id"],
  index: (rows) => new SaleIndex(rows),
  weight: ({ items, waves, barriers = [] }) => 1 + (items.length + waves.length + barriers.length) / 10,
  restored: (sale, { rules, ticks }): SaleRow => ({
    ...sale,
    // Pause a running sale after a restore, for two reasons: admissions that buyers used after the backup would be
    // valid again, and the operator may have ended the sale after the backup.
    ...(sale.state === "running" && { state: rules < minRulesForSuspendedState ? "paused" : "suspended" }),
    // A barrier is a promise to queued buyers that they will not be admitted before a certain tick. Promises made after
    // the backup are lost, but buyers may still rely on them, even if the crowd came only after the backup. So admit
    // nobody for the longest time that can be promised. Older rules do that only if the backup has a barrier.
    ...((rules >= safeDefaultsSince
      ? sale.state !== "ended"
      : sale.barriers?.some(({ until }) => until > ticks)) && {
      barriers: [{ rank: 0, until: asTicks(ticks + saleLimits.barrierTicks) }],
    }),
  }),
});

/** Finds a sale by name. If all sales with that name have ended, returns the newest one. */
export function findSale(market: Market, name: string): SaleRow | undefined {
  const folded = foldName(name);
  const running = tableIndexOf(market, salesTable).byName.get(folded);
  return (
    running ??
    rowsOf(market, salesTable)
      .all((sale) => foldName(sale.name) === folded)
      .at(-1)
  );
}

/** Finds the running or paused sale that lists this item or its product. */
export function saleOfItem(market: Market, { id, links }: Item): SaleRow | undefined {
  const { byGoods } = tableIndexOf(market, salesTable);
  return byGoods.get(id) ?? (links?.product && byGoods.get(foldName(links.product.name)));
}

const usedAdmissionRow = record("a used admission", {
  sale: commandPosition,
  lot: varint(),
  rank: varint(),
  /**
   * This customer's tickets are valid only if their arrival second (when the buyer joined the queue) is at least this
   * value.
   */
  validFrom: varint(),
  /** The log position of the order or hold for which the buyer used their admission to the sale. */
  position: commandPosition,
  units: varint(),
});
type UsedAdmissionRow = CodecValue<typeof usedAdmissionRow>;

/**
 * Tracks, per sale, which buyers have used their admission and how many units they took. The leader uses this to
 * estimate how many more buyers to admit.
 */
class UsedAdmissionIndex implements TableIndex<UsedAdmissionRow> {
  readonly bySale = new Map<number, { readonly ranks: Set<number>; units: number }>();

  constructor(rows: readonly UsedAdmissionRow[]) {
    for (const row of rows) this.replace(undefined, row);
  }

  replace(before: UsedAdmissionRow | undefined, after: UsedAdmissionRow | undefined): void {
    // Rows are removed only when their sale ends, so drop everything about that sale.
    if (after === undefined) return void this.bySale.delete(before?.sale ?? 0);
    const used = this.bySale.get(after.sale) ?? { ranks: new Set<number>(), units: 0 };
    used.ranks.add(after.rank);
    used.units += after.units - (before?.units ?? 0);
    this.bySale.set(after.sale, used);
    return undefined;
  }
}

/** Stores each customer's most recently used admission. */
export const usedAdmissionsTable = table({
  name: "admissions",
  since: salesSince,
  code: 101,
  row: usedAdmissionRow,
  key: ["sale", "lot"],
  index: (rows) => new UsedAdmissionIndex(rows),
});

export function toPublicSale(
  market: Market,
  {
    waves: _waves,
    waveCounts: _counts,
    barriers: _barriers,
    hasQueue: _hasQueue,
    frontends: _frontends,
    ...facts
  }: SaleRow,
): PublicSale {
  const state = facts.state === "suspended" ? "paused" : facts.state;
  const items = linkRules.of(market).protectsLinks
    ? facts.items.map(({ id }) => ({ id, name: itemWithId(market, id).name }))
    : facts.items;
  return {
    ...facts,
    state,
    items,
    buyers: rowsOf(market, usedAdmissionsTable).groups.get(facts.id)?.size ?? facts.buyers,
  };
}
