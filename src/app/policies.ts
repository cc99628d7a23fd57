/**
 * The policies that features wrap around each other's commands, and the handlers that run when stock is released.
 *
 * Before a request becomes a command, a front-end checks the caller's credentials, rate limit and permissions
 * (api/services/access/gate.ts). The route then validates the body. For a hold, it also checks the caller's maximum hold
 * duration and the signature of any waiting-room ticket, and it refuses a buyer who names another customer
 * (api/routes/holds/api.ts).
 *
 * A command goes through these steps (market/core/apply.ts):
 * 1. The access check refuses a missing or revoked API key (features/access/feature.ts).
 * 2. A repeated request gets its stored reply.
 * 3. The command's policies, listed below, run from left to right. Each may amend or refuse the command. A refusal
 *    skips the remaining policies and step 4. A few policies, such as `dropRefundedEntry`, also write rows here.
 * 4. The command's own `decide` runs. For a new hold it checks the market's limit on held lines, and the hold's
 *    duration and units (`makeHold` in features/holds/rules.ts). For orders and holds it checks the side (buy or sell),
 *    unknown and retired items, locations, stock, prices, sale dates, and limits per order and per customer (the latter
 *    require a customer). It also checks that totals, volumes, parts and the number of tracked customers stay in range
 *    (`checkAndAllocateLines` in features/orders/place-order.ts).
 * 5. The policies see the result from right to left, and some write rows. For example, `saleAdmission` marks the ticket
 *    as used, `buyerLimits` deducts from the buyer's allowed hold time, and `reduceEntriesOnOrder` removes entries
 *    from waiting lists.
 * 6. If the command has freed units, `onStockReleased` runs.
 *
 * Units can also be reserved or sold by waiting-list offers, hold changes, payments and exchanges. These bypass the
 * policies of `hold`, `place` and `confirm-hold`. policy-coverage.test.ts must list how each policy is enforced for
 * them; otherwise the type check fails.
 *
 * Replicas use this table to replay old logs, so never reorder a list. If you add a policy to a command from an earlier
 * release, it must take effect only from a new rules version (market/versions.ts).
 */

import {
  buyerHoldChangePolicy,
  buyerHoldExtensionPolicy,
  buyerLimits,
  holdOwnerOnlyPolicy,
} from "../features/access/buyer-rules.ts";
import {
  refuseHiddenItemPolicy,
  refuseHiddenLinesPolicy,
  refuseHiddenOrderPolicy,
} from "../features/access/hidden-items.ts";
import { checkBeforeLatePayment } from "../features/holds/payments.ts";
import { acceptShownNames } from "../features/holds/shown-names.ts";
import { expireHoldsOfErasedCustomer } from "../features/holds/voided-holds.ts";
import { importLock } from "../features/imports/import-lock.ts";
import { refuseChangedOrder } from "../features/orders/if-revision.ts";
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
import { reduceEntriesOnOrder } from "../features/waiting-lists/removal.ts";
import { requeueWithdrawnOffer } from "../features/waiting-lists/withdrawal.ts";
import {
  saleAdmission,
  saleAdmissionOnChange,
  saleAdmissionOnExchange,
} from "../features/waiting-room/gate.ts";
import { checkLatePaymentAgainstQueues } from "../features/waiting-room/late-payments.ts";
import {
  importLockOnHold,
  importLockOnHoldChange,
  importLockOnSale,
  linkCheckOnImport,
  linkCheckOnItemAddition,
  linkCheckOnItemEdit,
  linkCheckOnProductRename,
} from "../features/waiting-room/link-policies.ts";
import type { KernelCommand } from "../market/core/kernel-commands.ts";
import type { PolicyTable } from "../market/core/policy.ts";
import type { OneOf } from "../market/state/reply.ts";
import type { features } from "./features.ts";

export type MarketPolicies = PolicyTable<KernelCommand | OneOf<(typeof features)[number]["commands"]>>;

export const policies = {
  commands: {
    // Commands about orders, each with its list of policies.
    place: [refuseHiddenOrderPolicy, waitingListPriority, saleAdmission, reduceEntriesOnOrder],
    cancel: [refuseChangedOrder],
    "return-units": [refuseChangedOrder],
    exchange: [
      refuseChangedOrder,
      acceptShownNames,
      exchangeForOffer,
      waitingListPriorityOnExchange,
      saleAdmissionOnExchange,
      reduceEntriesOnOrder,
    ],
    refund: [refuseChangedOrder],
    "reverse-refund": [refuseChangedOrder],
    "correct-refund": [refuseChangedOrder],
    fulfill: [refuseChangedOrder],
    "cancel-fulfillment": [refuseChangedOrder],
    "change-tracking": [refuseChangedOrder],
    "annotate-order": [refuseChangedOrder],
    "record-movement": [refuseChangedOrder],
    "state-payment": [refuseChangedOrder],
    "write-off-debt": [refuseChangedOrder],
    "resume-purchase": [refuseChangedOrder],
    "copy-provider": [],
    "refuse-claim": [],
    "carry-book": [],
    "set-payment": [refuseChangedOrder],
    "settle-by-hand": [refuseChangedOrder],
    "move-money": [refuseChangedOrder],
    "record-payout": [],
    "skip-orders": [],

    // Commands about holds, each with its list of policies.
    hold: [refuseHiddenLinesPolicy, waitingListPriority, saleAdmission, buyerLimits, importLockOnHold],
    "change-hold": [
      acceptShownNames,
      refuseHiddenLinesPolicy,
      waitingListPriorityOnChange,
      saleAdmissionOnChange,
      buyerHoldChangePolicy,
      importLockOnHoldChange,
    ],
    "extend-hold": [noOfferExtensionPolicy, buyerHoldExtensionPolicy],
    "annotate-hold": [holdOwnerOnlyPolicy],
    "confirm-hold": [holdOwnerOnlyPolicy, reduceEntriesOnOrder],
    "release-hold": [holdOwnerOnlyPolicy, requeueWithdrawnOffer],
    "settle-hold": [
      holdOwnerOnlyPolicy,
      checkBeforeLatePayment(checkLatePaymentAgainstWaitingLists),
      checkBeforeLatePayment(checkLatePaymentAgainstQueues),
      reduceEntriesOnOrder,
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
    "forget-customer": [expireHoldsOfErasedCustomer, releaseOffersOfErasedCustomer],
    "add-key": [],
    "change-key": [],
    "set-access": [],
    "start-access": [],

    // Commands about webhooks, each with its list of policies.
    "add-webhook": [],
    "remove-webhook": [],
    "resume-webhook": [],
    "move-webhook": [],
    "rotate-webhook": [],
    "resolve-delivery": [],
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
