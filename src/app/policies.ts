/**
 * The checks that features add to each other's commands, and what follows when stock is released.
 *
 * Before a request becomes a command, a front-end checks the caller's credentials, rate and permission
 * (api/routes/access/gate.ts). The route then validates the body. For a hold it also checks the length that this caller may
 * ask for, that a buyer names no other customer, and the signature of a sale's ticket (api/routes/holds/api.ts).
 *
 * A command passes these steps in order (market/core/apply.ts):
 * 1. The gate refuses a missing or revoked key (features/access/feature.ts).
 * 2. A repeated request gets its stored reply.
 * 3. The command's policies below run from left to right. The first refusal is the reply.
 * 4. The command's own `decide` runs. For a new hold it checks the market's limit on held lines, and the hold's length and
 *    units (`makeHold` in features/holds/rules.ts). For orders and holds it checks the allowed sides, unknown and retired
 *    items, locations, stock, prices, sale dates, limits per order and per customer (which require a customer), and the
 *    ranges of totals, volumes, parts and counted customers (`selectLines` in features/orders/place-order.ts).
 * 5. If the command has freed units, `onStockReleased` runs.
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
import { hiddenItem, hiddenLines } from "../features/access/hidden-items.ts";
import { beforeRetake } from "../features/holds/payments.ts";
import { importLock } from "../features/imports/import-lock.ts";
import { endErasedOffers } from "../features/waiting-lists/erasure.ts";
import { exchangeForOffer } from "../features/waiting-lists/exchange-offer.ts";
import {
  dropRefundedEntry,
  offerDeadline,
  offerToWaitingLists,
  waitingListPriority,
  waitingListPriorityOnChange,
  waitingListPriorityOnExchange,
  waitingListsFirst,
} from "../features/waiting-lists/policies.ts";
import { endBoughtEntries } from "../features/waiting-lists/removal.ts";
import { requeueWithdrawnOffer } from "../features/waiting-lists/withdrawal.ts";
import {
  saleAdmission,
  saleAdmissionOnChange,
  saleAdmissionOnExchange,
} from "../features/waiting-room/gate.ts";
import { newerQueuesFirst } from "../features/waiting-room/late-payments.ts";
import {
  importLockOnSale,
  pendingQuotas,
  pendingQuotasOnChange,
  protectionOnAddition,
  protectionOnEdit,
  protectionOnImport,
  protectionOnRename,
} from "../features/waiting-room/link-policies.ts";
import type { KernelCommand } from "../market/core/kernel-commands.ts";
import type { PolicyTable } from "../market/core/policy.ts";
import type { OneOf } from "../market/state/reply.ts";
import type { features } from "./features.ts";

export type MarketPolicies = PolicyTable<KernelCommand | OneOf<(typeof features)[number]["commands"]>>;

export const policies = {
  commands: {
    // Orders
    place: [waitingListPriority, saleAdmission, endBoughtEntries],
    cancel: [],
    "return-units": [],
    exchange: [exchangeForOffer, waitingListPriorityOnExchange, saleAdmissionOnExchange, endBoughtEntries],
    refund: [],
    "reverse-refund": [],
    fulfill: [],
    "cancel-fulfillment": [],
    "change-tracking": [],
    "annotate-order": [],
    "skip-orders": [],

    // Holds
    hold: [hiddenLines, waitingListPriority, saleAdmission, buyerLimits, pendingQuotas],
    "change-hold": [
      hiddenLines,
      waitingListPriorityOnChange,
      saleAdmissionOnChange,
      ownerAndLimitsOnChange,
      pendingQuotasOnChange,
    ],
    "extend-hold": [offerDeadline, ownerAndLimitsOnExtension],
    "annotate-hold": [ownerOnly],
    "confirm-hold": [ownerOnly, endBoughtEntries],
    "release-hold": [ownerOnly, requeueWithdrawnOffer],
    "settle-hold": [
      ownerOnly,
      beforeRetake(waitingListsFirst),
      beforeRetake(newerQueuesFirst),
      endBoughtEntries,
    ],
    "keep-refund": [dropRefundedEntry],
    "keep-shipped-hold": [],
    "keep-shipped-key": [],
    "release-holds": [requeueWithdrawnOffer],
    "expire-holds": [],

    // Items and imports
    "add-item": [importLock, protectionOnAddition],
    "edit-item": [importLock, protectionOnEdit],
    "change-item": [importLock],
    "edit-product": [importLock, protectionOnRename],
    "add-location": [importLock],
    transfer: [importLock],
    "set-item-defaults": [importLock],
    "skip-items": [],
    "stage-import": [],
    "commit-import": [protectionOnImport],
    "apply-import": [],

    // Waiting lists. They check terms and buyers' limits themselves, at joining and for each offer.
    "join-waiting-list": [hiddenItem],
    "leave-waiting-list": [],
    "make-offers": [],
    "set-offers": [],
    "remove-entries": [],

    // The waiting room
    "create-sale": [importLockOnSale],
    "change-sale": [],
    "reschedule-sale": [],
    "pace-sale": [],
    "issue-admission": [],
    admit: [],

    // Customers and access
    "forget-customer": [endErasedOffers],
    "add-key": [],
    "change-key": [],
    "set-access": [],
    "start-access": [],

    // Webhooks
    "add-webhook": [],
    "remove-webhook": [],
    "resume-webhook": [],
    "rotate-webhook": [],
    "report-webhooks": [],

    // The kernel
    found: [],
    "found-items": [],
    "adopt-rules": [],
    "open-session": [],
    acknowledge: [],
    tick: [],
  },
  onStockReleased: [offerToWaitingLists],
} as const satisfies MarketPolicies;
