/**
 * The laws of refunds and corrections. No property knows how a refund is split. Each compares an order with its twin, with
 * its own past, or with the books of a payment provider.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../../../../../scripts/test-seed.ts";
import { byDepth } from "../../../../../lib/depth.test-support.ts";
import {
  type Action,
  actionLists,
  actions,
  histories,
  minor,
  part,
  usualWeights,
} from "./histories.test-support.ts";
import { type Json, type Note, type Sale, total, withSales } from "./sale.test-support.ts";

/** `check` calls `reached` when a case gets to the situation that the law is about. */
function law<Case>(
  name: string,
  cases: fc.Arbitrary<Case>,
  check: (drawn: Case, reached: () => void) => Promise<void>,
): void {
  test(name, async () => {
    const property = fc.property(cases, async (drawn) => {
      let isReached = false;
      await check(drawn, () => {
        isReached = true;
      });
      fc.pre(isReached);
    });
    await fc.assert(property, { seed: testSeed, numRuns: byDepth(1, 3, 200) });
  });
}

async function exportedRows({ world }: Sale, breakdown: string): Promise<readonly Json[]> {
  const reply = await fetch(`${world.url}/orders?format=csv&payments=true&breakdown=${breakdown}`);
  const [headings = [], ...rows] = (await reply.text())
    .trim()
    .split("\r\n")
    .map((row) => row.split(","));
  return rows.map((cells) => Object.fromEntries(cells.map((cell, i) => [headings[i], cell])));
}

const columnTotal = (rows: readonly Json[], name: string): number =>
  total(rows.map((row) => Math.round(100 * row[name])));
const amountOf = (notes: readonly Note[]): number => total(notes.map((note) => note.minor));
const today = ({ world }: Sale): string => new Date(world.market.wallClock).toISOString().slice(0, 10);

/** What a program for version 0.6 pays for a change of the feed. It deducts a reversal from later refunds. */
function payoutOfOldReader({ kind, returned, refund, order, reversal }: Json): number {
  if (kind === "units-returned") return returned.exchangedFor === undefined ? returned.refundMinor : 0;
  if (kind === "order-refunded") return refund.reference === undefined ? refund.refundMinor : 0;
  if (kind === "order-cancelled") return order.refundMinor;
  return kind === "refund-reversed" ? -reversal.refundMinor : 0;
}

law(
  "the order and an old reader of the feed both have the provider pay what staff meant it to pay",
  histories(2),
  (history, reached) => {
    let [read, providerRefunds] = [0, 0];
    const payOut = async (sale: Sale, action: Action, note: Note | undefined): Promise<void> => {
      const changes = (await sale.get("/changes?after=0&limit=100")).slice(read);
      read += changes.length;
      // Such a program knows that it has not paid a chargeback that it reverses itself.
      if (!(action.kind === "reverse" && note?.isElsewhere))
        providerRefunds += total(changes.map(payoutOfOldReader));
      const { refundedMinor = 0, paidElsewhereMinor = 0 } = sale.order;
      assert.equal(refundedMinor, amountOf(sale.standing));
      assert.equal(paidElsewhereMinor, amountOf(sale.standing.filter(({ isElsewhere }) => isElsewhere)));
      assert.equal(
        providerRefunds,
        amountOf(sale.standing.filter(({ isElsewhere, kind }) => !isElsewhere && kind !== "exchange")),
      );
      if (note && action.kind === "correct") reached();
    };
    const compareFeeds = async (sale: Sale): Promise<void> => {
      await payOut(sale, { kind: "erase" }, await sale.act({ kind: "erase" }));
      const [feed, own] = [await sale.get("/changes?after=0&limit=100"), await sale.get("/orders/0/history")];
      for (const changes of [feed, own])
        assert.equal(new Set(changes.map(({ id }: Json) => id)).size, changes.length, "an id is repeated");
      assert.deepEqual(own.filter(payoutOfOldReader), feed.filter(payoutOfOldReader));
      if (history.later.every(({ kind }) => kind !== "erase"))
        assert.doesNotMatch(JSON.stringify([feed, sale.order]), /secret/);
    };
    return withSales(1, history, compareFeeds, payOut);
  },
);

law(
  "a refund's breakdown never changes, it counts on its own day, and refunding the rest gives back every tax",
  histories(2),
  (history, reached) => {
    const breakdowns: Json[] = [];
    /** What the buyer has had back by the end of each day. */
    const days = new Map<
      string,
      { readonly cash: number; readonly elsewhere: number; readonly tax: number }
    >();
    const remember = async (sale: Sale): Promise<void> => {
      for (const [i, { breakdown, refundMinor, corrects }] of sale.refunds.entries()) {
        breakdowns[i] ??= breakdown;
        assert.deepEqual(breakdown, breakdowns[i]);
        const { taxes, ...columns } = breakdown;
        assert.equal(
          total([
            ...Object.values(columns),
            ...taxes.map((tax: Json) => (tax.included ? 0 : tax.amountMinor)),
          ]),
          refundMinor,
        );
        if (corrects) reached();
      }
      assert.ok(sale.left >= 0, "more is refunded than was paid");
      days.set(today(sale), {
        cash: amountOf(sale.standing) - 1070 * sale.notes.filter(({ kind }) => kind === "exchange").length,
        elsewhere: amountOf(sale.standing.filter(({ isElsewhere }) => isElsewhere)),
        tax: total(Object.entries(sale.givenBack).map(([name, amount]) => (name.includes("%") ? amount : 0))),
      });
    };
    const compareReports = async (sale: Sale): Promise<void> => {
      await sale.act({
        kind: sale.order.cancelledAt ? "refund" : "cancel",
        minor: sale.left,
        paidElsewhere: false,
      });
      const report = await sale.get(`/reports/sales?from=${sale.order.at.slice(0, 10)}&to=${today(sale)}`);
      const [parts, taxes] = [await exportedRows(sale, "parts"), await exportedRows(sale, "taxes")];
      for (const [day, { cash, elsewhere, tax }] of days) {
        const until = (rows: readonly Json[]): readonly Json[] =>
          rows.filter((row) => (row.at ?? row.since).slice(0, 10) <= day);
        const periods = until(report.periods);
        assert.equal(total(periods.map(({ netMinor }) => netMinor)), sale.paid - cash);
        assert.equal(columnTotal(until(parts), "amount"), sale.paid - cash);
        assert.equal(columnTotal(until(parts), "paid_elsewhere"), 0 - elsewhere);
        assert.equal(
          total(periods.flatMap((period) => period.taxes.map((each: Json) => each.refundedMinor))),
          tax,
        );
        assert.equal(columnTotal(until(taxes), "refunded"), tax);
        assert.ok(columnTotal(until(taxes), "taxable_net") >= 0);
      }
      for (const { netMinor, taxable } of report.total.taxes)
        assert.deepEqual([netMinor, taxable.netMinor, taxable.undetermined], [0, 0, 0]);
      const own = parts.filter((row) => row.order_number === "0");
      for (const column of ["goods", "discount", "shipping", "fee", "tax", "included_tax"])
        assert.equal(columnTotal(own, column), 0, column);
    };
    return withSales(1, history, compareReports, remember);
  },
);

/** Does the same to both orders, which must stay equal. */
async function continueAlike(sale: Sale, twin: Sale, rest: readonly Action[]): Promise<void> {
  assert.deepEqual(sale.balances, twin.balances);
  for (const action of rest) {
    for (const each of [sale, twin]) await each.act(action);
    assert.deepEqual(sale.balances, twin.balances);
  }
}

const markedActions = actionLists(usualWeights, 4).map((all) =>
  all.map((action) => ({ ...action, paidElsewhere: action.paidElsewhere ?? false })),
);

law(
  "no reference changes what a request with a mark does",
  fc.tuple(histories(6), markedActions),
  ([history, rest], reached) =>
    withSales(2, history, async (sale, twin) => {
      for (const action of rest) {
        await sale.act({ ...action, reference: "dp_1" });
        if ((await twin.act({ ...action, reference: undefined }))?.kind === "refund") reached();
        assert.deepEqual(
          [sale.balances, sale.order.paidElsewhereMinor],
          [twin.balances, twin.order.paidElsewhereMinor],
        );
      }
    }),
);

law(
  "a refund or return with a mark leaves a debt open, unless it has used up the part that it names",
  fc.tuple(histories(8), fc.oneof(actions.refund, actions.return), fc.boolean()),
  ([history, action, equalsDebt], reached) =>
    withSales(1, history, async (sale) => {
      const { owed } = sale;
      const note = await sale.act({
        ...action,
        paidElsewhere: action.paidElsewhere ?? false,
        ...(equalsDebt && { minor: owed }),
      });
      const most = Math.min(owed, sale.left);
      const { lines, returnableMinor = [] } = sale.order;
      const { part: named = "order" }: Action = action;
      const hasMore = typeof named === "number" && returnableMinor[named % lines.length] > owed;
      if (note && named !== "order" && !hasMore)
        assert.ok(sale.owed <= most && sale.owed >= owed - note.minor);
      else assert.equal(sale.owed, most);
      if (note && owed > 0) reached();
    }),
);

law(
  "correcting the reversed refunds settles every debt",
  fc.tuple(histories(8), fc.array(minor)),
  ([history, amounts], reached) =>
    withSales(1, history, async (sale) => {
      for (let i = 0; ; i++) {
        const note = sale.correctable.find(({ isReversed }) => isReversed);
        if (note === undefined) break;
        await sale.correct(note, { minor: amounts[i] });
        reached();
      }
      assert.equal(sale.owed, 0);
    }),
);

law(
  "a correction of only the mark changes no balance, now or later",
  fc.tuple(histories(2), fc.nat(5), markedActions),
  ([history, index, rest], reached) =>
    withSales(2, history, async (sale, twin) => {
      const notes = sale.correctable.filter(({ isReversed }) => !isReversed);
      const note = notes[index % notes.length];
      if (note === undefined) return;
      await sale.correct(note, { paidElsewhere: !note.isElsewhere });
      await continueAlike(sale, twin, rest);
      reached();
    }),
);

law(
  "correcting the newest refund leaves the order as if it had been typed rightly",
  fc.tuple(histories(2), fc.oneof(actions.refund, actions.return), fc.record({ minor, part }), markedActions),
  ([history, right, mistake, rest], reached) =>
    withSales(2, history, async (sale, twin) => {
      const meant = await twin.act({ ...right, paidElsewhere: false });
      const typed = await sale.act({ ...right, ...mistake, paidElsewhere: true });
      if (!meant || !typed) return;
      await sale.correct(typed, { ...right, minor: meant.minor, paidElsewhere: false });
      assert.equal(sale.order.paidElsewhereMinor, twin.order.paidElsewhereMinor);
      await continueAlike(sale, twin, rest);
      reached();
    }),
);

law(
  "raising a refund by mistake, and correcting it back, refunds nothing more",
  fc.tuple(histories(0), fc.nat(5), minor),
  ([history, index, more], reached) =>
    withSales(1, history, async (sale) => {
      const { correctable, order } = sale;
      const note = correctable[index % correctable.length];
      if (note === undefined) return;
      const right = note.minor;
      if ((await sale.correct(note, { minor: right + more })).minor > right) reached();
      await sale.correct(note, { minor: right });
      assert.equal(sale.order.refundedMinor, order.refundedMinor);
    }),
);

law(
  "after later returns or a cancellation, lowering a refund gives the buyer what the right amount would have given",
  fc.tuple(histories(0), actions.refund, minor, actionLists({ return: 5, exchange: 1, cancel: 1 }, 4)),
  ([history, right, more, since], reached) =>
    withSales(2, history, async (sale, twin) => {
      const [meant, typed] = [await twin.act(right), await sale.act({ ...right, minor: right.minor + more })];
      if (typed === undefined) return;
      for (const action of since)
        for (const each of [sale, twin]) await each.act({ ...action, minor: undefined });
      const later = sale.refunds.slice(typed.id);
      await sale.correct(typed, { minor: meant?.minor ?? 0 });
      for (const refund of later) assert.deepEqual(sale.refunds[refund.refundId - 1], refund);
      // Each returned unit can round a cent differently.
      const cents = sale.order.cancelledAt ? 0 : total(later.map(({ lines }) => lines.length));
      assert.ok(Math.abs(sale.left - twin.left) <= cents, `${sale.left} is left, not ${twin.left}`);
      if (sale.refunds.at(-1).freedBy) reached();
    }),
);
