/**
 * Replays a recorded run in log order. It maintains a model of the simulation's low-stock items, and calls each
 * feature's checker (`ReplayChecker`) at every log position.
 */
import {
  addedLines,
  countMatchingUnits,
  saleItemNames,
  scarceItems,
  unitsNeededPerItem,
  usesAnyStock,
} from "./model-goods.ts";
import type {
  Call,
  EarliestAdmission,
  FeedChange,
  HoldOrOrder,
  ItemReply,
  Line,
  LoggedCommand,
  Recording,
  SaleReply,
  WaitingListEntry,
} from "./model-recording.ts";

/**
 * A group of queued buyers who are admitted together: those whose rank is less than `below`, and who are in no earlier
 * wave. Their admission lasts for the sale's admission period plus the rest of the current tick.
 */
interface AdmissionWave {
  readonly below: number;
  readonly tick: number;
  readonly atMs: number;
}

export interface Sale {
  /** The log position at which the sale was created. */
  readonly id: number;
  opensAt: number;
  readonly waves: AdmissionWave[];
  readonly barriers: EarliestAdmission[];
  shown: SaleReply;
  hasQueue: boolean;
}

/** One log position: its command, the client calls that were answered at it, and its entries in the change feed. */
export interface LogStep extends LoggedCommand {
  readonly calls: readonly Call[];
  readonly changes: readonly FeedChange[];
}

/** A checker that `replayRecording` calls at each log position. Each method throws if the market has broken a rule. */
export interface ReplayChecker {
  /** Called before each command, while the model still has the state on which the market decided that command. */
  before?(step: LogStep): void;
  /** Called before each change is applied to the model. */
  change?(change: FeedChange, step: LogStep): void;
  after?(step: LogStep): void;
  end?(): void;
}

export class LowStockItemsModel {
  readonly free = new Map(Object.entries(scarceItems).map(([name, { quantity = 0 }]) => [name, quantity]));
  /** All holds so far, each in its newest state. */
  readonly holds = new Map<string, HoldOrOrder>();
  /** The waiting-list entries, oldest first. */
  readonly waitingListEntries = new Map<string, WaitingListEntry>();
  readonly sales = new Map<string, Sale>();
  /** The current sale, if any. */
  sale: Sale | undefined;
  /** When each tick was applied, in virtual milliseconds. */
  readonly ticksMs: number[] = [];
  areOffersPaused = false;
  /** The log position at which each waiting-list entry's customer began to wait, keyed by the entry's id. */
  readonly #entryRanks = new Map<string, number>();
  readonly #orders = new Map<number, HoldOrOrder>();
  /** The items that were edited, each in its newest state. */
  readonly #editedItems = new Map<string, ItemReply>();

  get tick(): number {
    return this.ticksMs.length;
  }

  /** How many units of the item can be bought from the free stock. For a bundle, its scarcest component decides. */
  availableUnits(name: string): number {
    const each = [...unitsNeededPerItem([{ name, quantity: 1 }])];
    return Math.min(...each.map(([stock, units]) => Math.floor((this.free.get(stock) ?? 0) / units)));
  }

  hasStock(lines: readonly Line[]): boolean {
    return [...unitsNeededPerItem(lines)].every(([stock, units]) => units <= (this.free.get(stock) ?? 0));
  }

  /**
   * Whether the customer may buy these lines: no item is retired, and no purchase limit is exceeded. Stock is not
   * checked.
   */
  customerMayBuy(lines: readonly Line[], customer: string | undefined): boolean {
    return lines.every(({ name }) => {
      const { product, maxPerCustomer } = scarceItems[name] ?? {};
      if (this.#editedItems.get(name)?.retired) return false;
      if (maxPerCustomer === undefined) return true;
      const owned = [...this.holds.values(), ...this.#orders.values()]
        .filter((each) => each.customer === customer && ["active", "filled"].includes(each.status))
        .flatMap((each) => each.lines);
      const counts = (other: string): boolean => (scarceItems[other]?.product ?? other) === (product ?? name);
      return countMatchingUnits([...owned, ...lines], counts) <= maxPerCustomer;
    });
  }

  isRepriced(lines: readonly Line[]): boolean {
    return lines.some(
      ({ name, priceMinor }) => (this.#editedItems.get(name)?.priceMinor ?? priceMinor) !== priceMinor,
    );
  }

  canSell(lines: readonly Line[], customer: string | undefined): boolean {
    return this.hasStock(lines) && this.customerMayBuy(lines, customer);
  }

  /**
   * Whether these lines need stock that is reserved for a sale, because the sale has buyers in its queue or is paused.
   */
  isReservedForSale(lines: readonly Line[]): boolean {
    const { sale } = this;
    return (sale?.hasQueue === true || sale?.shown.status === "paused") && usesAnyStock(lines, saleItemNames);
  }

  /**
   * Returns the units that this change takes from the free stock for a client's order or hold request. Waiting-list
   * offers and late payments do not count.
   */
  unitsTakenByRequest({ kind, hold, order }: FeedChange): readonly Line[] {
    if (kind === "order-placed" && order?.hold === undefined) return order?.lines ?? [];
    const isClaim = hold !== undefined && (kind === "hold-made" || kind === "hold-changed");
    return isClaim ? addedLines(hold.lines, this.holds.get(hold.id)?.lines) : [];
  }

  /**
   * Applies a tick or an `admit` command to the model. The sale may have changed by the time an `admit` reaches the
   * log. Nobody is admitted if the sale is paused, has ended, is not yet open, or has promised not to admit those ranks
   * yet (a barrier).
   */
  applyCommand({ isTick, thresholds = [], atMs, time }: LoggedCommand): void {
    const { sale, tick } = this;
    if (isTick) this.ticksMs.push(atMs);
    const threshold = thresholds.find((each) => each.sale === sale?.id);
    if (sale === undefined || threshold === undefined) return;
    const { below, hasQueue, barriers = [] } = threshold;
    const isBarred = sale.barriers.some(({ rank, until }) => rank < below && tick < until);
    sale.barriers.push(...barriers);
    sale.hasQueue = hasQueue;
    const isAdmitting = sale.shown.status !== "paused" && time >= sale.opensAt && !isBarred;
    if (isAdmitting && below > (sale.waves.at(-1)?.below ?? 0)) sale.waves.push({ below, tick, atMs });
  }

  applyChange(change: FeedChange, names: readonly string[]): void {
    const { kind, stock, hold, order, sale, item } = change;
    for (const { id, quantity } of stock) {
      const name = names[id - 1] ?? "";
      if (scarceItems[name]?.quantity !== undefined)
        this.free.set(name, (this.free.get(name) ?? 0) + quantity);
    }
    if (hold !== undefined) this.holds.set(hold.id, hold);
    if (kind === "order-cancelled") this.#orders.delete(order?.number ?? -1);
    else if (order?.customer !== undefined) this.#orders.set(order.number, { ...order, status: "filled" });
    if (item !== undefined) this.#editedItems.set(item.name, item);
    if (sale !== undefined) this.#applySale(sale, change.position);
  }

  /**
   * Applies a change to the model's waiting lists. If an offer is withdrawn and its customer is put back on the list,
   * the new entry keeps the place of the original one.
   */
  applyToWaitingLists({ kind, entry, hold, offers, position }: FeedChange, { changes }: LogStep): void {
    this.areOffersPaused = offers?.paused ?? this.areOffersPaused;
    if (entry === undefined || kind === "waiting-list-left")
      this.waitingListEntries.delete((entry ?? hold)?.id ?? "");
    else this.waitingListEntries.set(entry.id, entry);
    if (entry === undefined || kind !== "waiting-list-joined") return;
    const withdrawn = changes.find((each) => each.kind === "hold-ended")?.hold;
    const rank = this.#entryRanks.get(withdrawn?.id ?? "") ?? position;
    this.#entryRanks.set(entry.id, rank);
    for (const [id, other] of [...this.waitingListEntries])
      if ((this.#entryRanks.get(id) ?? 0) > rank && this.waitingListEntries.delete(id))
        this.waitingListEntries.set(id, other);
  }

  #applySale(shown: SaleReply, id: number): void {
    const { name, opensAt, status } = shown;
    const sale = this.sales.get(name) ?? {
      id,
      opensAt: Date.parse(opensAt),
      waves: [],
      barriers: [],
      shown,
      hasQueue: true,
    };
    sale.shown = shown;
    sale.opensAt = Date.parse(opensAt);
    this.sales.set(name, sale);
    this.sale = status === "ended" ? undefined : sale;
  }
}

export function replayRecording(
  { names, calls, feed, log }: Recording,
  market: LowStockItemsModel,
  judges: readonly ReplayChecker[],
): void {
  const callsAt = Map.groupBy(calls, ({ position }) => position);
  const changesAt = Map.groupBy(feed, ({ position }) => position);
  for (const command of log) {
    const { position } = command;
    const step = { ...command, calls: callsAt.get(position) ?? [], changes: changesAt.get(position) ?? [] };
    for (const judge of judges) judge.before?.(step);
    market.applyCommand(command);
    for (const change of step.changes) {
      for (const judge of judges) judge.change?.(change, step);
      market.applyChange(change, names);
      market.applyToWaitingLists(change, step);
    }
    for (const judge of judges) judge.after?.(step);
  }
  for (const judge of judges) judge.end?.();
}
