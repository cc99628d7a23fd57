/**
 * Checks a sale's admissions: who got units, who was refused, and how fast the leader admitted buyers from the queue.
 *
 * Only an administrator may take a sale's units without an admission of their own. An admission can be used once, and
 * nobody with a valid one may be refused as not admitted. The leader appends at most one `admit` command per tick, and
 * admits no more buyers than the free stock allows.
 */
import { addedLines, saleItemNames, unitsNeededPerItem, usesAnyStock } from "./model-goods.ts";
import type { LogStep, LowStockItemsModel, ReplayChecker, Sale } from "./model-market.ts";
import {
  assertRule,
  callsOfKind,
  type FeedChange,
  type Line,
  type Recording,
  type UnitsRequest,
} from "./model-recording.ts";
import { arrivalSecondAt, arrivalSecondOfRank, collectTickets } from "./model-tickets.ts";

const refusalSituations = {
  "no-ticket": "a sale refused a buyer without its ticket",
  "other-customer": "a sale refused another customer's ticket",
  waiting: "a sale refused a ticket that still waited",
  missed: "a sale refused an expired admission",
  used: "a sale refused a used admission",
} as const;

export const admissionSituations = [
  ...Object.values(refusalSituations),
  "an administrator took units of a sale",
  "an admission was used after a refusal",
  "an admission was used through another item",
  "an admission was used to change a hold",
  "a hold was changed with the admission that it had used",
  "a customer was admitted a second time",
] as const;
type ReportSituation = (situation: (typeof admissionSituations)[number]) => void;

/**
 * What the reference model concludes from the waiting-room ticket of a request. Besides the reasons for a refusal, the
 * values are:
 * - "admitted": the buyer may purchase.
 * - "kept": the request only edits a hold that the buyer made with this ticket.
 * - "unknown": no reply has shown the ticket's place in the queue.
 */
type TicketVerdict = keyof typeof refusalSituations | "admitted" | "kept" | "unknown";

/** Using an admission invalidates the customer's other waiting-room tickets that are at least this old. */
const ticketInvalidationMarginMs = 2_000;
/** When the leader decides how many buyers to admit, its view of the free stock may be up to this many ticks old. */
const leaderLagTicks = 15;

function exceedsUnitsPerBuyer(sale: Sale | undefined, lines: readonly Line[]): boolean {
  const units = saleItemNames.reduce((sum, stock) => sum + (unitsNeededPerItem(lines).get(stock) ?? 0), 0);
  return units > (sale?.shown.unitsPerBuyer ?? units);
}

export function admissionChecker(
  market: LowStockItemsModel,
  recording: Recording,
  reached: ReportSituation,
): ReplayChecker {
  const tickets = collectTickets(recording);
  /** Each customer's last use of an admission, keyed by sale name and customer. */
  const lastAdmissionUses = new Map<
    string,
    { readonly hold: string | undefined; readonly validFrom: number }
  >();
  /** The admissions that the shop issued directly for a presale, keyed by ticket. */
  const presaleAdmissions = new Map<
    string | undefined,
    { readonly sale: string; readonly tick: number; isUsed?: true }
  >();
  /**
   * The tickets of admitted buyers whose purchase was refused for a reason other than admission, such as a lack of
   * stock.
   */
  const refusedTickets = new Set<string | undefined>();
  /**
   * For each tick, the highest total of free units that the sale's items had during that tick. The next field has the
   * same figure for the scarcest item that is not sold out.
   */
  const maxFreeUnitsByTick: number[] = [];
  const maxScarcestUnitsByTick: number[] = [];
  let lastAdmitTick = -1;

  function findRequestForChange(change: FeedChange): UnitsRequest {
    const { kind, hold, order } = change;
    const matches = (claim: UnitsRequest): boolean =>
      kind === "hold-changed" ? claim.hold === hold?.id : claim.reference === (order ?? hold)?.reference;
    const call = callsOfKind(recording.calls, "claim").find(({ asked }) => matches(asked));
    assertRule(call !== undefined, "nobody asked for these units", change);
    return call.asked;
  }

  function evaluateTicket(
    { shown: { name, admissionSeconds, pacing }, waves }: Sale,
    claim: UnitsRequest,
  ): TicketVerdict {
    const issued = presaleAdmissions.get(claim.ticket);
    if (issued?.sale === name)
      return issued.isUsed ? "used" : market.tick - issued.tick > admissionSeconds ? "missed" : "admitted";
    const { sale, customer, rank } = tickets.get(claim.ticket) ?? {};
    if (sale !== name) return "no-ticket";
    if (customer !== claim.customer) return "other-customer";
    const use = lastAdmissionUses.get(`${name} ${customer}`);
    const wave = waves.find(({ below }) => rank !== undefined && rank < below);
    const hasExpired = wave !== undefined && market.tick - wave.tick > admissionSeconds;
    if (claim.hold !== undefined && claim.hold === use?.hold)
      return pacing === "scarcest" && hasExpired ? "used" : "kept";
    if (rank === undefined) return waves.length === 0 ? "waiting" : "unknown";
    if (arrivalSecondOfRank(rank) < (use?.validFrom ?? 0)) return "used";
    if (wave === undefined) return "waiting";
    return hasExpired ? "missed" : "admitted";
  }

  /**
   * Checks that a sale does not admit buyers too fast. At the opening, the limit is one buyer per free unit. The limit
   * then grows, in case admitted buyers buy nothing. It follows the higher of two curves: one adds a buyer per free
   * unit every admission period, and the other doubles every half period. If `unitsPerBuyer` is set, the limit is
   * always the free units divided by `unitsPerBuyer`, but at least 1.
   */
  function checkAdmissionRate(step: LogStep): void {
    const { tick, sale } = market;
    assertRule(tick > lastAdmitTick, "the waiting room added two commands in one tick", step);
    lastAdmitTick = tick;
    const { count = 0 } = step.thresholds?.find((each) => each.sale === sale?.id) ?? {};
    if (sale === undefined || count === 0 || !recording.hadTrueClocks) return;
    const byTick = sale.shown.pacing === "scarcest" ? maxScarcestUnitsByTick : maxFreeUnitsByTick;
    const free = Math.max(...byTick.slice(Math.max(0, tick - leaderLagTicks)));
    const age = (step.time - sale.opensAt) / 1_000 / sale.shown.admissionSeconds;
    const { unitsPerBuyer } = sale.shown;
    const most =
      unitsPerBuyer === undefined
        ? Math.ceil(free * Math.max(1 + age, 2 ** (2 * age)))
        : Math.max(1, free / unitsPerBuyer);
    assertRule(count <= most, `${count} buyers were admitted for ${free} free units`, step, sale);
  }

  return {
    before(step: LogStep): void {
      const { sale, holds } = market;
      if (step.thresholds !== undefined) checkAdmissionRate(step);
      for (const { asked, data } of callsOfKind(step.calls, "issue"))
        if (data !== undefined) presaleAdmissions.set(data.ticket, { sale: asked.sale, tick: market.tick });
      for (const call of callsOfKind(step.calls, "claim")) {
        const { asked, error } = call;
        if (error === undefined) continue;
        if (error.reason === "admission-limit")
          assertRule(
            exceedsUnitsPerBuyer(sale, asked.lines),
            "a sale refused units within its limit",
            call,
            sale,
          );
        const added = addedLines(asked.lines, holds.get(asked.hold ?? "")?.lines);
        const verdict =
          sale !== undefined && usesAnyStock(added, saleItemNames) ? evaluateTicket(sale, asked) : "kept";
        if (error.reason !== "not-admitted") {
          if (verdict === "admitted") refusedTickets.add(asked.ticket);
        } else if (verdict !== "unknown") {
          assertRule(
            verdict !== "admitted" && verdict !== "kept",
            "a sale turned away who may buy",
            call,
            sale,
          );
          reached(refusalSituations[verdict]);
        }
      }
    },

    change(change: FeedChange, { time }: LogStep): void {
      const { sale } = market;
      const lines = market.unitsTakenByRequest(change);
      if (sale === undefined || !usesAnyStock(lines, saleItemNames)) return;
      if (change.by !== undefined) return reached("an administrator took units of a sale");
      const claim = findRequestForChange(change);
      const verdict = evaluateTicket(sale, claim);
      assertRule(
        !(verdict in refusalSituations),
        `a sale's units were taken without an admission (${verdict})`,
        claim,
        change,
        sale,
      );
      assertRule(
        !exceedsUnitsPerBuyer(sale, claim.lines),
        "an admission took more than the limit",
        claim,
        sale,
      );
      if (verdict === "kept") return reached("a hold was changed with the admission that it had used");
      const issued = presaleAdmissions.get(claim.ticket);
      if (issued !== undefined) return void presaleAdmissions.set(claim.ticket, { ...issued, isUsed: true });
      const key = `${sale.shown.name} ${claim.customer}`;
      if (lastAdmissionUses.has(key)) reached("a customer was admitted a second time");
      if (refusedTickets.has(claim.ticket)) reached("an admission was used after a refusal");
      if (claim.hold !== undefined) reached("an admission was used to change a hold");
      if (lines.every(({ name }) => !saleItemNames.includes(name)))
        reached("an admission was used through another item");
      const arrival = arrivalSecondOfRank(tickets.get(claim.ticket)?.rank ?? 0);
      const validFrom = Math.max(
        arrival + 1,
        arrivalSecondAt(time - ticketInvalidationMarginMs, sale.opensAt),
      );
      return void lastAdmissionUses.set(key, { hold: change.hold?.id, validFrom });
    },

    after(): void {
      const { tick, free } = market;
      const units = saleItemNames.reduce((sum, stock) => sum + (free.get(stock) ?? 0), 0);
      maxFreeUnitsByTick[tick] = Math.max(maxFreeUnitsByTick[tick] ?? 0, units);
      const scarcest = Math.min(...saleItemNames.map((stock) => free.get(stock) || units));
      maxScarcestUnitsByTick[tick] = Math.max(maxScarcestUnitsByTick[tick] ?? 0, scarcest);
    },
  };
}
