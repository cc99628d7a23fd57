/**
 * The policies that features wrap around each other's commands, and the handlers that run when stock is released.
 *
 * Before a request becomes a command, a front-end checks the caller's credentials, rate and permission
 * (api/routes/access/gate.ts). The route then validates the body. For a hold it also checks the length that this caller may
 * ask for, that a buyer names no other customer, and the signature of a sale's ticket (api/routes/holds/api.ts).
 *
 * A command passes these steps in order (market/core/apply.ts):
 * 1. The gate refuses a missing or revoked key (features/access/feature.ts).
 * 2. A repeated request gets its stored reply.
 * 3. The command's policies below run from left to right. Each may amend the command or refuse it, which skips the
 *    later policies and step 4. A few also write rows at this point, such as `dropRefundedEntry`.
 * 4. The command's own `decide` runs. For a new hold it checks the market's limit on held lines, and the hold's length and
 *    units (`makeHold` in features/holds/rules.ts). For orders and holds it checks the allowed sides, unknown and retired
 *    items, locations, stock, prices, sale dates, limits per order and per customer (which require a customer), and the
 *    ranges of totals, volumes, parts and counted customers (`checkAndAllocateLines` in features/orders/place-order.ts).
 * 5. The policies see the result from right to left, and some write rows. For example, `saleAdmission` spends the ticket,
 *    `buyerLimits` charges the buyer's time, and `reduceEntriesOnPurchase` removes entries from waiting lists.
 * 6. If the command has freed units, `onStockReleased` runs.
 *
 * Offers, changes of holds, payments and exchanges hold or sell units without passing the policies of `hold`, `place` and
 * `confirm-hold`. policy-coverage.test.ts says how each of those policies covers them, or the type check fails.
 *
 * Replicas replay old logs through this table. So keep the order of a list, and let a new policy of a released command
 * act only from a new version of the rules (market/versions.ts).
 */

import {
  buyerLimits,
  ownerAndLimitsOnChange,
  ownerAndLimitsOnExtension,
  ownerOnly,
} from "../features/access/buyer-rules.ts";
import { refuseHiddenItemPolicy, refuseHiddenLinesPolicy } from "../features/access/hidden-items.ts";
import { checkBeforeLatePayment } from "../features/holds/payments.ts";
import { importLock } from "../features/imports/import-lock.ts";
import { releaseOffersOfErasedCustomer } from "../features/waiting-lists/erasure.ts";
import { exchangeForOffer } from "../features/waiting-lists/exchange-offer.ts";
import {
  checkLatePaymentAgainstWaitingLists,
  dropRefundedEntry,
  noOfferExtensionPolicy,
  offerToWaitingLists,
  waitingListPriority,
  waitingListPriorityOnChange,
  waitingListPriorityOnExchange,
} from "../features/waiting-lists/policies.ts";
import { reduceEntriesOnPurchase } from "../features/waiting-lists/removal.ts";
import { requeueWithdrawnOffer } from "../features/waiting-lists/withdrawal.ts";
import {
  saleAdmission,
  saleAdmissionOnChange,
  saleAdmissionOnExchange,
} from "../features/waiting-room/gate.ts";
import { checkLatePaymentAgainstQueues } from "../features/waiting-room/late-payments.ts";
import {
  importLockOnSale,
  linkCheckOnImport,
  linkCheckOnItemAddition,
  linkCheckOnItemEdit,
  linkCheckOnProductRename,
  pendingQuotas,
  pendingQuotasOnChange,
} from "../features/waiting-room/link-policies.ts";
import type { KernelCommand } from "../market/core/kernel-commands.ts";
import type { PolicyTable } from "../market/core/policy.ts";
import type { OneOf } from "../market/state/reply.ts";
import type { features } from "./features.ts";

export type MarketPolicies = PolicyTable<KernelCommand | OneOf<(typeof features)[number]["commands"]>>;

export const policies = {
  commands: {
    // Commands about orders, each with its list of policies.
    place: [waitingListPriority, saleAdmission, reduceEntriesOnPurchase],
    cancel: [],
    "return-units": [],
    exchange: [
      exchangeForOffer,
      waitingListPriorityOnExchange,
      saleAdmissionOnExchange,
      reduceEntriesOnPurchase,
    ],
    refund: [],
    "reverse-refund": [],
    fulfill: [],
    "cancel-fulfillment": [],
    "change-tracking": [],
    "annotate-order": [],
    "skip-orders": [],

    // Commands about holds, each with its list of policies.
    hold: [refuseHiddenLinesPolicy, waitingListPriority, saleAdmission, buyerLimits, pendingQuotas],
    "change-hold": [
      refuseHiddenLinesPolicy,
      waitingListPriorityOnChange,
      saleAdmissionOnChange,
      ownerAndLimitsOnChange,
      pendingQuotasOnChange,
    ],
    "extend-hold": [noOfferExtensionPolicy, ownerAndLimitsOnExtension],
    "annotate-hold": [ownerOnly],
    "confirm-hold": [ownerOnly, reduceEntriesOnPurchase],
    "release-hold": [ownerOnly, requeueWithdrawnOffer],
    "settle-hold": [
      ownerOnly,
      checkBeforeLatePayment(checkLatePaymentAgainstWaitingLists),
      checkBeforeLatePayment(checkLatePaymentAgainstQueues),
      reduceEntriesOnPurchase,
    ],
    "keep-refund": [dropRefundedEntry],
    "keep-shipped-hold": [],
    "keep-shipped-key": [],
    "release-holds": [requeueWithdrawnOffer],
    "expire-holds": [],

    // Commands about items and imports, each with its list of policies.
    "add-item": [importLock, linkCheckOnItemAddition],
    "edit-item": [importLock, linkCheckOnItemEdit],
    "change-item": [importLock],
    "edit-product": [importLock, linkCheckOnProductRename],
    "add-location": [importLock],
    transfer: [importLock],
    "set-item-defaults": [importLock],
    "skip-items": [],
    "stage-import": [],
    "commit-import": [linkCheckOnImport],
    "apply-import": [],

    // Commands about waiting lists. A policy added to `make-offers` would miss most offers, because most are made by
    // the `onStockReleased` handler below, without that command.
    "join-waiting-list": [refuseHiddenItemPolicy],
    "leave-waiting-list": [],
    "make-offers": [],
    "set-offers": [],
    "remove-entries": [],

    // Commands of the waiting room, each with its list of policies.
    "create-sale": [importLockOnSale],
    "change-sale": [],
    "reschedule-sale": [],
    "pace-sale": [],
    "issue-admission": [],
    admit: [],

    // Commands about customers and access control, each with its list of policies.
    "forget-customer": [releaseOffersOfErasedCustomer],
    "add-key": [],
    "change-key": [],
    "set-access": [],
    "start-access": [],

    // Commands about webhooks, each with its list of policies.
    "add-webhook": [],
    "remove-webhook": [],
    "resume-webhook": [],
    "rotate-webhook": [],
    "report-webhooks": [],

    // The market's core commands, which belong to no feature.
    found: [],
    "found-items": [],
    "adopt-rules": [],
    "open-session": [],
    acknowledge: [],
    tick: [],
  },
  onStockReleased: [offerToWaitingLists],
} as const satisfies MarketPolicies;
