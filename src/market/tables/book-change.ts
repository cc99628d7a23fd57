/** What one command adds to a purchase's book of money. market/money/book/book.ts adds these changes up. */
import {
  type CodecValue,
  choice,
  constant,
  list,
  optional,
  record,
  signed,
  varint,
} from "../../lib/codec.ts";
import { personalText } from "../values/field-codecs.ts";

/** How money can move outside the payment provider. The cash book has `unspecified` if the request did not say. */
export const movementMethods = ["cash", "bank", "chargeback"] as const;
export const bookedMethods = [...movementMethods, "unspecified"] as const;
export const allMethods = [...bookedMethods, "provider", "written-off", "assumed"] as const;
export type Method = (typeof allMethods)[number];

export const movementStates = ["done", "pending", "failed"] as const;

/** Why a person must look before more money leaves. A purchase with several stops shows the first of this list. */
export const stops = ["shared", "unchecked", "no-payment", "differs", "failed", "overpaid"] as const;
export type Stop = (typeof stops)[number];

/** A request may name any text as an id, so the log does not show it. */
export const movementId = personalText("a movement's id");

const movementRow = record("a movement", {
  id: movementId,
  /** Positive if the money came in. */
  amountMinor: signed(1),
  /** Absent outside the provider if the command's actor has it, or if it is that of the movement taken back. */
  method: optional(2, choice(allMethods)),
  state: choice(movementStates),
  /** The `referenceDigest` of the provider's id. */
  digest: optional(4, varint()),
  /** The digest of the payment that a refund goes back to. With the same `digest`, the row corrects that payment's amount. */
  of: optional(8, varint()),
  takesBack: optional(16, movementId),
  /** Set for a program's claim: the number of refunds from which its idempotency key is formed. */
  keyCount: optional(32, varint()),
  /** Set for the payment that the order's `paid` describes. */
  isOwn: optional(64, constant(true)),
});
export type MovementRow = CodecValue<typeof movementRow>;

export const bookChange = record("a change of the book", {
  movements: optional(1, list(movementRow, 1)),
  /** New states of earlier movements. A claim gets its digest when the provider first shows it. */
  states: optional(
    2,
    list(
      record("a state", { id: movementId, state: choice(movementStates), digest: optional(1, varint()) }),
      1,
    ),
  ),
  stop: optional(4, choice(stops)),
  /** Staff have looked, or want the provider asked again. */
  resumed: optional(8, constant(true)),
  /** A program was told to ask for the open claim, or reports that the provider has refused that attempt. */
  attempt: optional(16, varint()),
  refusedAttempt: optional(32, varint()),
});
export type BookChange = CodecValue<typeof bookChange>;
