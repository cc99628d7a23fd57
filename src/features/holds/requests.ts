/** What can be asked about a hold, and within which limits. */

import { integer, optional, type RecordOf, varint } from "../../lib/codec.ts";
import { outsideBody } from "../../market/core/command.ts";
import { ruleSet } from "../../market/rules.ts";
import { adjustments, adjustmentsSince } from "../../market/tables/order-details.ts";
import { hash, orderFields } from "../../market/values/field-codecs.ts";
import { metadata } from "../../market/values/metadata.ts";
import { integritySince, journalSince, salesSince } from "../../market/versions.ts";
import { linesBody, requestedLines } from "../orders/order-request.ts";

/** Entries of existing logs are validated against these, so they may rise but never fall. */
export const holdRequestLimits = {
  /** How long units can be held, extensions included. */
  ticksMax: 14 * 24 * 60 * 60,
  /** The same unless the operator allows more, and before version 8 of the rules. */
  ticksByDefault: 24 * 60 * 60,
  /** Units of all lines: as many as an order can have. */
  unitsMax: 100 * 1_000_000,
} as const;

const ticks = integer(1, holdRequestLimits.ticksMax, "a hold's length");
/** What the market's operator allows to this client. A repeated request gets the first answer, even if that has changed. */
const ticksMax = outsideBody(ticks);
const unitsMax = outsideBody(integer(1, holdRequestLimits.unitsMax, "a limit on a hold's units"));

export const holdBody = {
  ...linesBody,
  /** How long the units are held. */
  ticks,
  /** A repeated request brings another random id, and gets the first hold. */
  hold: outsideBody(hash),
  ticksMax,
  unitsMax,
};

/** The hold as the client knows it. If it is another by now, the request is refused. */
export const expectations = { version: optional(1, varint()), totalMinor: optional(2, varint()) };

export const confirmationBody = {
  hold: hash,
  /** Replaces that of the hold, for example by the number of a payment. */
  reference: orderFields.reference,
  ...expectations,
  adjustments: optional(16, adjustments),
  /** What was paid, as a check. */
  grandTotalMinor: optional(32, varint()),
  /** It is merged over that of the hold. */
  metadata: optional(64, metadata),
};

/** The first version of the rules that has all fields of the confirmation. `base`: that of its other fields. */
export const confirmationSince = (request: RecordOf<typeof confirmationBody>, base: number): number =>
  (request.adjustments ?? request.grandTotalMinor ?? request.metadata) === undefined
    ? base
    : adjustmentsSince(request.adjustments);

export const changeBody = {
  hold: hash,
  lines: requestedLines,
  version: expectations.version,
  unitsMax,
  admission: linesBody.admission,
  /** How long from now this client may hold added units. Absent: for as long as the hold lasts. */
  ticksMax: outsideBody(optional(2, ticks)),
};

/** The first version of the rules that allows these lengths. */
export const lengthSince = (request: { readonly ticks: number; readonly ticksMax: number }): number =>
  Math.max(request.ticks, request.ticksMax) > holdRequestLimits.ticksByDefault ? salesSince : journalSince;

/** Holds the units for at least `ticks` from now, but not for longer than `ticksMax` since the hold was made. */
export const extensionBody = { hold: hash, ticks, ticksMax };

export const holdRules = ruleSet(
  {
    /** Lines of all active holds. Beyond this, new holds are refused. */
    activeHoldLinesMax: 0,
    /** How long ended holds are remembered, and how many lines they may have. The oldest are forgotten first. */
    endedHoldTicks: 24 * 60 * 60,
    endedHoldLinesMax: 100_000,
    /** A command ends expired holds until it has returned this many lines to the stock, and continues with the next. */
    expiredLinesPerCommand: 500,
    /** The same for a command that releases many holds. */
    releasedLinesPerCommand: 2_000,
    /** Whether a hold keeps the outcome of each of its payments. */
    keepsPayments: false,
    /** Whether a late payment is refunded if a bundle has other contents by now, or a newer sale has a queue. */
    retakesOnlyAsHeld: false,
    /** Whether a buyer's time limit applies to all units that a change adds, and not only to further items. */
    limitsAddedUnits: false,
    /** Whether an order keeps the reference of its hold, if the confirmation gives it another. */
    keepsHoldReference: false,
  },
  {
    [journalSince]: { activeHoldLinesMax: 100_000 },
    [integritySince]: {
      keepsPayments: true,
      retakesOnlyAsHeld: true,
      limitsAddedUnits: true,
      keepsHoldReference: true,
    },
  },
);
