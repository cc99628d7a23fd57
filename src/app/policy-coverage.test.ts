/**
 * A policy is middleware around a command. Holds and orders are normally created by the commands `hold`, `place` and
 * `confirm-hold`, but there are four other ways. The lists in this file say how each policy of those three commands is
 * enforced for the other ways. The lists follow the order of policies.ts, and the type check fails until a new policy
 * is listed.
 *
 * - `offer`: a waiting list makes a hold, after any command that frees units or in `make-offers`. No policy runs for
 *   that hold, so add the check to `linesToOffer` in features/waiting-lists/offers.ts.
 * - `change-hold`: units are added to a hold.
 * - `settle-hold`: a payment confirms a hold. A late payment takes the units again; check that with `checkBeforeLatePayment`.
 * - `exchange`: an order is placed for free units, or for the units of an offer.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { buyerHoldChangePolicy, buyerLimits, holdOwnerOnlyPolicy } from "../features/access/buyer-rules.ts";
import { refuseHiddenLinesPolicy, refuseHiddenOrderPolicy } from "../features/access/hidden-items.ts";
import { holdMade } from "../features/holds/replies.ts";
import {
  waitingListPriority,
  waitingListPriorityOnChange,
  waitingListPriorityOnExchange,
} from "../features/waiting-lists/policies.ts";
import { reduceEntriesOnOrder } from "../features/waiting-lists/removal.ts";
import { holdOffered } from "../features/waiting-lists/replies.ts";
import {
  saleAdmission,
  saleAdmissionOnChange,
  saleAdmissionOnExchange,
} from "../features/waiting-room/gate.ts";
import { importLockOnHold, importLockOnHoldChange } from "../features/waiting-room/link-policies.ts";
import { orderPlaced } from "../market/changes/order-changes.ts";
import { policies } from "./policies.ts";
import { schema } from "./schema.ts";

type Commands = typeof policies.commands;

/**
 * Says how a policy is enforced on `Path`, an alternative way to create holds or orders (usually a command). The value
 * is either one of that command's own policies, or a sentence of explanation.
 */
type Enforcement<Path> = (Path extends keyof Commands ? Commands[Path][number] : never) | `${string}.`;

type EntryForEachPolicy<Policies, Paths extends keyof Commands | "offer"> = {
  readonly [I in keyof Policies]: { readonly policy: Policies[I] } & {
    readonly [Path in Paths]: Enforcement<Path>;
  };
};

const holdCoverage: EntryForEachPolicy<Commands["hold"], "offer" | "change-hold" | "settle-hold"> = [
  {
    policy: refuseHiddenLinesPolicy,
    offer: "`linesToOffer` skips a buyer's entry for a hidden item.",
    "change-hold": refuseHiddenLinesPolicy,
    "settle-hold": "Not needed: a late payment takes only items that the hold already had.",
  },
  {
    policy: waitingListPriority,
    offer: "Not needed: the units are withheld for these offers.",
    "change-hold": waitingListPriorityOnChange,
    "settle-hold": "`checkLatePaymentAgainstWaitingLists` checks a late payment.",
  },
  {
    policy: saleAdmission,
    offer: "`makeOffers` skips the items of a sale that is paused or has a queue.",
    "change-hold": saleAdmissionOnChange,
    "settle-hold": "`checkLatePaymentAgainstQueues` checks a late payment.",
  },
  {
    policy: buyerLimits,
    offer:
      "`linesToOffer` checks the buyer's units. The offer's time is not charged, but `noOfferExtensionPolicy` prevents extensions.",
    "change-hold": buyerHoldChangePolicy,
    "settle-hold": "Not needed: a late payment buys its units without holding them.",
  },
  {
    policy: importLockOnHold,
    offer: "`makeOffers` makes no offers while an import is being applied.",
    "change-hold": importLockOnHoldChange,
    "settle-hold": "Not needed: a late payment buys its units without holding them.",
  },
];

/**
 * How each policy of the command `place` is enforced when an order is created by another command. A policy that also
 * applies to `hold` must be listed in `holdCoverage` too.
 */
const orderCoverage: EntryForEachPolicy<Commands["place"], "confirm-hold" | "settle-hold" | "exchange"> = [
  {
    policy: refuseHiddenOrderPolicy,
    "confirm-hold": "It was checked when the units were held.",
    "settle-hold": "Not needed: a late payment takes only items that the hold already had.",
    exchange: "Not needed: only staff may exchange units.",
  },
  {
    policy: waitingListPriority,
    "confirm-hold": "It was checked when the units were held.",
    "settle-hold": "`checkLatePaymentAgainstWaitingLists` checks a late payment.",
    exchange: waitingListPriorityOnExchange,
  },
  {
    policy: saleAdmission,
    "confirm-hold": "It was checked when the units were held.",
    "settle-hold": "`checkLatePaymentAgainstQueues` checks a late payment.",
    exchange: saleAdmissionOnExchange,
  },
  {
    policy: reduceEntriesOnOrder,
    "confirm-hold": reduceEntriesOnOrder,
    "settle-hold": reduceEntriesOnOrder,
    exchange: reduceEntriesOnOrder,
  },
];

const confirmationCoverage: EntryForEachPolicy<Commands["confirm-hold"], "settle-hold" | "exchange"> = [
  {
    policy: holdOwnerOnlyPolicy,
    "settle-hold": holdOwnerOnlyPolicy,
    exchange: "`exchangeForOffer` requires that the offer and the order have the same customer.",
  },
  {
    policy: reduceEntriesOnOrder,
    "settle-hold": reduceEntriesOnOrder,
    exchange: reduceEntriesOnOrder,
  },
];

// @ts-expect-error: a new policy of `hold` does not say how it covers offers.
holdCoverage satisfies EntryForEachPolicy<
  readonly [...Commands["hold"], typeof holdOwnerOnlyPolicy],
  "offer"
>;

// A coverage list says how each policy of a command is enforced on the other commands that create holds or orders. The
// compiler cannot tell two policies of the same type apart, so this test compares them at run time.
test("the lists of policies expected for `hold`, `place` and `confirm-hold` match the policies registered in policies.ts", () => {
  const table: Readonly<Record<string, readonly unknown[]>> = policies.commands;
  const lists = { hold: holdCoverage, place: orderCoverage, "confirm-hold": confirmationCoverage };
  for (const [command, entries] of Object.entries(lists)) {
    for (const [i, { policy, ...paths }] of entries.entries()) {
      assert.equal(policy, table[command]?.[i], `entry ${i} of ${command} names another policy`);
      for (const [path, enforcement] of Object.entries(paths))
        assert.ok(
          typeof enforcement === "string" || table[path]?.includes(enforcement),
          `${path} lacks the policy that entry ${i} of ${command} names`,
        );
    }
  }
});

test("the six commands that this file tests are the only ones that can create a hold or an order", () => {
  const creations = new Set<unknown>([holdMade, holdOffered, orderPlaced]);
  const creators = schema.commands.filter(({ changes }) => changes.some((change) => creations.has(change)));
  assert.deepEqual(creators.map(({ name }) => name).sort(), [
    "confirm-hold",
    "exchange",
    "hold",
    "make-offers",
    "place",
    "settle-hold",
  ]);
});
