/** The request bodies for holds, and their limits. */

import { integer, optional, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { excludeFromRetryHash } from "../../market/core/command.ts";
import { defineRuleSet } from "../../market/rules.ts";
import { adjustments } from "../../market/tables/order-details.ts";
import { hash, orderFields } from "../../market/values/field-codecs.ts";
import { metadata } from "../../market/values/metadata.ts";
import {
  allocationsSince,
  integritySince,
  journalSince,
  recordedFactsSince,
  safeDefaultsSince,
} from "../../market/versions.ts";
import { linesBody, requestedLines } from "../orders/order-request.ts";

/**
 * Limits on hold requests. They may be raised but never lowered, because commands in existing logs are validated
 * against them too.
 */
export const holdRequestLimits = {
  /** How long units can be held, extensions included. */
  ticksMax: 14 * 24 * 60 * 60,
  /** The default limit on a hold's duration. From rules version 8 on, the operator can raise it. */
  ticksByDefault: 24 * 60 * 60,
  /** Maximum total units of a hold, which equals the maximum of an order. */
  unitsMax: 100 * 1_000_000,
} as const;

const ticks = integer(1, holdRequestLimits.ticksMax, "a hold's length");
/**
 * The longest hold that the operator allows this client. This field is ignored when a retry is compared with the
 * original request, so the retry gets the original reply even if the limit has changed.
 */
const ticksMax = excludeFromRetryHash(ticks);
const unitsMax = excludeFromRetryHash(integer(1, holdRequestLimits.unitsMax, "a limit on a hold's units"));

export const holdBody = {
  ...linesBody,
  /** How long the units are held, in ticks (seconds). */
  ticks,
  /**
   * The new hold's random id. It is ignored when a retry is compared with the original request, because each attempt
   * generates a new id.
   */
  hold: excludeFromRetryHash(hash),
  ticksMax,
  unitsMax,
};

/** The state of the hold that the client expects. If the hold differs, the request is refused. */
export const expectedHoldFields = { version: optional(1, varint()), totalMinor: optional(2, varint()) };

export const confirmationBody = {
  hold: hash,
  /** Replaces the hold's reference, for example with a payment's id. */
  reference: orderFields.reference,
  ...expectedHoldFields,
  adjustments: optional(16, adjustments),
  /** The amount paid, which must equal the order's grand total. */
  grandTotalMinor: optional(32, varint()),
  /** This metadata is merged into the hold's metadata, and takes precedence. */
  metadata: optional(64, metadata),
};

/** The order that another payment has made of the hold. Staff may since have corrected its payment to this one. */
export const holdOrderField = { order: excludeFromRetryHash(optional(256, varint<OrderNumber>())) };

export const changeHoldBody = {
  hold: hash,
  lines: requestedLines,
  version: expectedHoldFields.version,
  unitsMax,
  admission: linesBody.admission,
  /**
   * The longest time, in ticks (seconds) from now, for which this client may hold the units that it adds. If absent,
   * they are held as long as the rest of the hold.
   */
  ticksMax: excludeFromRetryHash(optional(2, ticks)),
};

/**
 * The body of `extend-hold`. The hold then lasts at least `ticks` from now, but no longer than `ticksMax` from its
 * creation.
 */
export const extensionBody = { hold: hash, ticks, ticksMax };

export const holdRules = defineRuleSet(
  {
    /** Maximum total lines of all active holds. Beyond it, new holds are refused. */
    activeHoldLinesMax: 0,
    /** How long ended holds stay in memory, and how many lines they may have in total. The oldest are evicted first. */
    endedHoldTicks: 24 * 60 * 60,
    endedHoldLinesMax: 100_000,
    /**
     * A command that expires holds stops when it has returned this many hold lines to stock. The next command
     * continues.
     */
    expiredLinesPerCommand: 500,
    /** A command that releases many holds at once stops when it has returned this many hold lines to stock. */
    releasedLinesPerCommand: 2_000,
    /** Whether a hold keeps the outcome of each of its payments. */
    keepsPayments: false,
    /**
     * If a payment arrives after its hold has expired, the units are normally taken from stock again. With this rule,
     * the payment is refunded instead if:
     * - a bundle's contents have changed since the hold was made; or
     * - the hold's items are in a newer sale that has a queue.
     */
    retakesOnlyAsHeld: false,
    /**
     * Whether the buyer's time limit applies to all units that `change-hold` adds. If false, it applies only to items
     * that are new to the hold.
     */
    limitsAddedUnits: false,
    /** Whether an order also stores its hold's reference when the confirmation supplies a different one. */
    keepsHoldReference: false,
    /** Whether a request about a hold may name a renamed item as the hold shows it. */
    acceptsShownNames: false,
    /** Whether a wrong grand total for an unchanged hold can be corrected. If not, its payment must be refunded. */
    blamesAdjustments: false,
    /** Whether `confirm-hold` keeps its reference too, so that a payment with another one is refused. */
    keepsConfirmedPayment: false,
    /** Whether a reference that a buyer chose stays with the hold. If not, it can become the order's payment. */
    distrustsBuyersReference: false,
    /** Whether a payment is answered with its hold's order only if it is known to have bought that order. */
    refusesOtherPayments: false,
    /** Whether an erasure or a release also stops late payments (voided-holds.ts). */
    voidsHolds: false,
    /** Whether a payment in doubt is in the feed, and `confirm-hold` tells it from a repeat (other-payments.ts). */
    recordsDoubts: false,
  },
  {
    [journalSince]: { activeHoldLinesMax: 100_000 },
    [integritySince]: {
      keepsPayments: true,
      retakesOnlyAsHeld: true,
      limitsAddedUnits: true,
      keepsHoldReference: true,
    },
    [allocationsSince]: { acceptsShownNames: true },
    [safeDefaultsSince]: {
      blamesAdjustments: true,
      keepsConfirmedPayment: true,
      distrustsBuyersReference: true,
      refusesOtherPayments: true,
    },
    [recordedFactsSince]: { voidsHolds: true, recordsDoubts: true },
  },
);
