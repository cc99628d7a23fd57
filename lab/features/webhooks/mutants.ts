/** Deliberate bugs in the delivery to webhooks. */
import { type MutantTable, requiring } from "../../sim/mutant.ts";

export const mutants: MutantTable = requiring("needsWebhooks", {
  "webhook-forgets-pending-changes": {
    rule: "a change that others have passed survives a failover",
    file: "api/services/webhooks/delivery-window.ts",
    from: " && !this.#storedById.has(id);",
    to: ";",
  },
  "webhook-ignores-excluded-types": {
    rule: "an excluded type is never sent",
    file: "api/services/webhooks/event-types.ts",
    from: "excludeTypes.includes(type)",
    to: "false",
  },
  "webhook-filters-out-erasures": {
    rule: "an erasure is sent unless it is excluded",
    file: "api/services/webhooks/event-types.ts",
    from: 'type === "customer.erased" || ',
    to: "",
  },
  "webhook-loses-strict-order": {
    rule: "without concurrency, everything arrives in order",
    file: "api/services/webhooks/event-types.ts",
    from: "concurrency === undefined || ",
    to: "",
  },
  "webhook-unlinks-hold-and-order": {
    rule: "an unwanted confirmation keeps an order behind its hold",
    file: "api/services/webhooks/delivery-window.ts",
    from: "!mustBeSent && blockers.size === 1",
    to: "!mustBeSent",
  },
  "webhook-has-one-sequence": {
    rule: "a refused change stops no other sequence",
    file: "api/services/webhooks/event-types.ts",
    from: 'subjects[change.kind] === "market"',
    to: "true",
  },
  "webhook-exceeds-concurrency": {
    rule: "the requests in flight are limited",
    file: "api/services/webhooks/throttle.ts",
    from: "Math.min(this.#limit + 1, this.#concurrency)",
    to: "this.#limit + 1",
  },
  "webhook-drops-change-after-429": {
    rule: "a change that got 429 is sent again",
    file: "api/services/webhooks/delivery.ts",
    from: 'result.kind === "delivered")',
    to: 'result.kind === "delivered" || result.isOverloaded)',
  },
  "webhook-report-undoes-skip": {
    rule: "a late report does not undo a skip",
    file: "features/webhooks/progress.ts",
    from: "[...kept, ...(advances ? added : [])]",
    to: "[...kept, ...report.pending.filter((one) => !kept.some(({ id }) => id === one.id) && (one.error !== undefined && comparePlaces(one.place, stored.next) < 0)).map(({ place, id }) => ({ place, id })), ...(advances ? added : [])]",
  },
  "webhook-ignores-retry": {
    rule: "the operator's retry ends a change's pause",
    file: "api/services/webhooks/delivery.ts",
    from: "change.dueMs = 0;",
    to: "",
  },
  "webhook-stays-at-former-url": {
    rule: "after a move, the new URL gets the undelivered changes",
    file: "api/services/webhooks/deliveries.ts",
    from: " && url === known.url",
    to: "",
  },
  "webhook-keeps-personal-bodies": {
    rule: "a change with a customer is read again for each attempt",
    file: "api/services/webhooks/messages.ts",
    from: "hasPersonalData(change) ||",
    to: "",
  },
  "erasure-ignores-refunds": {
    rule: "a customer whose refund is due is erased only by force",
    file: "features/customers/unfinished-orders.ts",
    from: "unshipped || money.unpaidRefund ||",
    to: "unshipped ||",
  },
  "webhook-erasure-overtakes": {
    rule: "an erasure waits for the requests in flight",
    file: "api/services/webhooks/delivery.ts",
    from: "await Promise.all(this.#window.changes.flatMap(({ attempt }) => attempt ?? []));",
    to: "",
  },
});
