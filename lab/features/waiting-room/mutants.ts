/** Deliberate bugs in a sale's waiting room. The simulator must detect each of them. */
import { type MutantTable, requiring } from "../../sim/mutant.ts";

export const mutants: MutantTable = requiring("needsScarceGoods", {
  "sale-ignores-uses": {
    rule: "an item that uses a sale's item needs an admission too",
    file: "features/waiting-room/gate.ts",
    from: "[item, ...used].flatMap(",
    to: "[item].flatMap(",
  },
  "changed-lines-not-guarded": {
    rule: "a hold gets a sale's units only with an admission, also when its lines are changed",
    file: "features/waiting-room/gate.ts",
    from: "if (skipsQueue(transaction, taking))",
    to: "if (skipsQueue(transaction, taking) || taking.hold !== undefined)",
  },
  "ticket-for-any-customer": {
    rule: "a ticket admits only its own customer",
    file: "features/waiting-room/gate.ts",
    from: "!isSameCustomer(customer, admission.customer)",
    to: "false",
  },
  "admission-used-again": {
    rule: "an admission is used once",
    file: "features/waiting-room/gate.ts",
    from: "admission.arrival < use.validFrom",
    to: "false",
  },
  "refusal-spends-the-admission": {
    rule: "a refused request spends no admission",
    file: "features/waiting-room/gate.ts",
    from: 'if ("reason" in result) return result;',
    to: "",
  },
  "admission-never-expires": {
    rule: "who has missed their admission joins again at the end",
    file: "features/waiting-room/tables.ts",
    from: 'wave.expires > ticks ? wave.expires - ticks : "missed"',
    to: "Math.max(1, wave.expires - ticks)",
  },
  "lot-of-each-front-end": {
    rule: "a rank follows from the published seed, at every front-end",
    file: "api/services/waiting-room/room.ts",
    from: "const rank = rankOf({ arrival, lot });",
    to: "const rank = rankOf({ arrival, lot }) + (this.id % 2);",
  },
  "place-lost-with-its-front-end": {
    rule: "a place is in the ticket, so a front-end need not remember its buyer",
    file: "api/services/waiting-room/room.ts",
    from: "equalHash(ticket.sale, sale.nonce) ?",
    to: "equalHash(ticket.sale, sale.nonce) && this.#presentBuyers.get(lot) ?",
  },
  "late-buyers-in-the-draw": {
    rule: "buyers who come after the opening follow in the order of their arrival",
    file: "api/services/waiting-room/room.ts",
    from: "Math.max(arrivalAt(time, sale.opensAt), firstArrivalFromRank(threshold))",
    to: "firstArrivalFromRank(threshold)",
  },
  "whole-queue-admitted": {
    rule: "admission follows the free stock",
    file: "features/waiting-room/pace.ts",
    from: "Math.min(wanted, ",
    to: "Math.min(1_000 * wanted, ",
  },
  "paced-for-single-units": {
    rule: "a sale keeps its units per buyer for each admission",
    file: "features/waiting-room/pace.ts",
    from: "- promised) / unitsPerBuyer",
    to: "- promised)",
  },
  "paced-by-the-sum": {
    rule: "a sale that is paced by its scarcest item keeps that item for each admission",
    file: "features/waiting-room/stock.ts",
    from: 'sale.pacing === "scarcest"',
    to: "false",
  },
  "dead-front-end-awaited": {
    rule: "a sale goes on without the reports of a front-end that has died",
    file: "features/waiting-room/pace.ts",
    from: "ticks - watch.reportedSince <= reportLifetimeTicks(sale) &&",
    to: "",
  },
  "pause-by-a-barrier-behind": {
    rule: "a long pause ends before the buyer's turn can come",
    file: "features/waiting-room/barriers.ts",
    from: "barrier.rank <= rank",
    to: "true",
  },
  "barriers-replaced": {
    rule: "a barrier stands until it expires, also if the queue could move faster",
    file: "features/waiting-room/barriers.ts",
    from: "[...barriers, ...added]",
    to: "[...added]",
  },
  "admit-proposed-twice": {
    rule: "the waiting room adds at most one command a tick",
    file: "processes/replica/proposals.ts",
    from: "splice(1, 0, proposal)",
    to: "splice(1, 0, proposal, proposal)",
  },
});
