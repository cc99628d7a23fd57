/**
 * Checks waiting lists: who gets an offer and when, and that no other buyer gets units that a customer on a list is
 * waiting for. The rules are:
 * - A command that frees units must offer them to the oldest waiting-list entry that fits both the stock and its
 *   customer's purchase limit. Units for which a sale has a queue are exempt.
 * - No buyer may overtake a waiting-list entry.
 * - The market may withhold a free unit only for a waiting-list entry.
 */
import { competeForStock, countMatchingUnits, usesAnyStock } from "./model-goods.ts";
import type { LogStep, LowStockItemsModel, ReplayChecker } from "./model-market.ts";
import {
  assertRule,
  callsOfKind,
  type FeedChange,
  type Line,
  type Recording,
  type WaitingListEntry,
} from "./model-recording.ts";

export const offerSituations = [
  "an offer was made by the command that freed its units",
  "an offer was made by a later tick",
  "an offer went on to the next entry",
  "an entry was passed over for its size",
  "an entry was passed over for its customer's limit",
  "an offer took from a shared quota",
  "units were withheld for an entry",
  "freed units went to a sale's queue instead of an entry",
  "a customer left a waiting list",
] as const;
type ReportSituation = (situation: (typeof offerSituations)[number]) => void;

/** Once the faults have ended, a waiting-list entry that can be served must get its offer within this many ticks. */
export const offerWithinTicks = 3;

/**
 * Returns the waiting-list entries that need some of the same stock as `lines`, and that could be served now. The
 * oldest comes first.
 */
export const satisfiableCompetingEntries = (
  market: LowStockItemsModel,
  lines: readonly Line[],
): readonly WaitingListEntry[] =>
  [...market.waitingListEntries.values()].filter(
    (entry) => competeForStock([entry], lines) && market.canSell([entry], entry.customer),
  );

/** Returns the first waiting-list entry that could no longer be served if `lines` were sold first. */
export const firstOvertakenEntry = (
  market: LowStockItemsModel,
  lines: readonly Line[],
  entries: readonly WaitingListEntry[],
) => entries.find((entry) => market.hasStock(lines) && !market.hasStock([...lines, entry]));

export function offerChecker(
  market: LowStockItemsModel,
  { names }: Recording,
  reached: ReportSituation,
): ReplayChecker {
  /** For each waiting-list entry that is owed an offer but has none yet, the tick at which the offer became due. */
  let offerDueSinceTick = new Map<WaitingListEntry, number>();

  function checkPurchaseReducesWaitingQuantity(changes: readonly FeedChange[]): void {
    const { customer, lines = [] } = changes.find(({ kind }) => kind === "order-placed")?.order ?? {};
    for (const entry of market.waitingListEntries.values()) {
      if (entry.customer !== customer) continue;
      const left = Math.max(0, entry.quantity - countMatchingUnits(lines, (name) => name === entry.name));
      const change = changes.find((each) => each.entry?.id === entry.id);
      const awaited = change?.kind === "waiting-list-left" ? 0 : (change?.entry ?? entry).quantity;
      assertRule(awaited === left, "an entry was not lowered by the units bought", entry, changes);
    }
  }

  function checkWithdrawnOffer(changes: readonly FeedChange[]): void {
    const { offer, customer } = changes.find(({ kind }) => kind === "hold-ended")?.hold ?? {};
    if (offer !== true || !changes.some(({ kind }) => kind === "units-written-off")) return;
    const entries = [...market.waitingListEntries.values(), ...changes.map(({ entry }) => entry)];
    assertRule(
      entries.some((entry) => entry?.customer === customer),
      "a write-off cost a customer their place",
      changes,
    );
  }

  function eligibleCompetingEntries(lines: readonly Line[]): readonly WaitingListEntry[] {
    return satisfiableCompetingEntries(market, lines).filter((entry) => !market.isReservedForSale([entry]));
  }

  /**
   * Returns the names of the items for which this command freed units. It counts units as freed even if the same
   * command then offered them to a waiting list.
   */
  function itemsWithFreedUnits({ changes }: LogStep): readonly string[] {
    const movements = changes.flatMap(({ kind, stock }) => (kind === "hold-offered" ? [] : stock));
    return [...Map.groupBy(movements, ({ id }) => names[id - 1] ?? "")]
      .filter(([, own]) => own.reduce((sum, { quantity }) => sum + quantity, 0) > 0)
      .map(([name]) => name);
  }

  function checkOffer(change: FeedChange, step: LogStep): void {
    const { id = "", customer, lines: [line, ...others] = [] } = change.hold ?? {};
    const entry = market.waitingListEntries.get(id);
    const isAsked =
      entry?.customer === customer && entry?.name === line?.name && entry?.quantity === line?.quantity;
    assertRule(
      entry !== undefined && isAsked && others.length === 0,
      "nobody waited for this offer",
      entry,
      change,
    );
    assertRule(market.canSell([entry], customer), "an offer is beyond the stock or a limit", change);
    assertRule(
      !market.isReservedForSale([entry]),
      "an offer took units from a sale's queue",
      change,
      market.sale,
    );
    assertRule(!market.areOffersPaused, "an offer was made during a pause", change);
    const [first] = eligibleCompetingEntries([entry]);
    assertRule(first === entry, "an offer passed over an older entry that fits", first, change);
    for (const situation of situationsReachedByOffer(entry, step)) reached(situation);
  }

  function* situationsReachedByOffer(
    entry: WaitingListEntry,
    step: LogStep,
  ): Iterable<Parameters<ReportSituation>[0]> {
    const isFreed = usesAnyStock([entry], itemsWithFreedUnits(step));
    yield isFreed
      ? "an offer was made by the command that freed its units"
      : "an offer was made by a later tick";
    if (step.changes.some(({ kind, hold }) => kind === "hold-ended" && hold?.offer === true))
      yield "an offer went on to the next entry";
    if (!usesAnyStock([entry], [entry.name])) yield "an offer took from a shared quota";
    for (const older of market.waitingListEntries.values()) {
      if (older === entry) return;
      if (!competeForStock([older], [entry])) continue;
      yield market.hasStock([older])
        ? "an entry was passed over for its customer's limit"
        : "an entry was passed over for its size";
    }
  }

  return {
    before({ calls, changes }: LogStep): void {
      checkPurchaseReducesWaitingQuantity(changes);
      for (const call of callsOfKind(calls, "claim")) {
        const { asked, error } = call;
        if (
          error?.reason !== "insufficient-stock" ||
          asked.hold !== undefined ||
          !market.hasStock(asked.lines)
        )
          continue;
        assertRule(eligibleCompetingEntries(asked.lines).length > 0, "units were withheld for nobody", call);
        reached("units were withheld for an entry");
      }
      for (const call of callsOfKind(calls, "join")) {
        const isAvailable = market.hasStock([call.asked]);
        if (call.error?.reason === "item-available")
          assertRule(isAvailable, "a sold-out item had no waiting list", call);
      }
    },

    change(change: FeedChange, step: LogStep): void {
      const { kind, entry } = change;
      const claimed = market.unitsTakenByRequest(change);
      const passed = firstOvertakenEntry(market, claimed, eligibleCompetingEntries(claimed));
      assertRule(passed === undefined, "a buyer overtook the waiting list", passed, change);
      const isAllowed =
        kind === "hold-changed" || market.customerMayBuy(claimed, (change.hold ?? change.order)?.customer);
      assertRule(isAllowed, "a purchase is beyond its customer's limit, with their offers", change);
      if (kind === "hold-offered") checkOffer(change, step);
      if (kind === "waiting-list-left") reached("a customer left a waiting list");
      if (kind !== "waiting-list-joined") return;
      const earlier = [...market.waitingListEntries.values()].find(
        ({ name, customer }) => name === entry?.name && customer === entry.customer,
      );
      assertRule(earlier === undefined, "a customer is twice on one waiting list", earlier, change);
    },

    after(step: LogStep): void {
      if (step.changes.length === 0 && step.thresholds === undefined) return;
      checkWithdrawnOffer(step.changes);
      const freed = itemsWithFreedUnits(step);
      const dueSince = new Map<WaitingListEntry, number>();
      for (const entry of market.waitingListEntries.values()) {
        if (market.areOffersPaused || !market.canSell([entry], entry.customer)) continue;
        const isFreed = usesAnyStock([entry], freed);
        if (market.isReservedForSale([entry])) {
          if (isFreed) reached("freed units went to a sale's queue instead of an entry");
          continue;
        }
        assertRule(!isFreed, "a command freed units for an entry, and made no offer", entry, step);
        dueSince.set(entry, offerDueSinceTick.get(entry) ?? market.tick);
      }
      offerDueSinceTick = dueSince;
    },

    end(): void {
      for (const [entry, tick] of offerDueSinceTick)
        assertRule(market.tick - tick < offerWithinTicks, "an entry that fits gets no offer", entry);
    },
  };
}
