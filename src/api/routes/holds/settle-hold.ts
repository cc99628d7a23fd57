/**
 * Submits the command that settles a payment for a hold. If the hold is no longer in the market's memory, the front-end
 * first looks it up in the on-disk journal.
 */

import { paymentDigest, paymentRefusalCause } from "../../../features/holds/payment-outcomes.ts";
import type { Settlement } from "../../../features/holds/payments.ts";
import { type HoldRow, holdRow } from "../../../features/holds/tables.ts";
import { type OrderNumber, position } from "../../../lib/units.ts";
import { isErased, wasCorrectedTo } from "../../../market/money/order-payment.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import {
  readDeadlineMs,
  recordWait,
  respondProblem,
  runRequestStep,
} from "../../http/request/http-context.ts";
import { problem } from "../../http/request/problem.ts";
import { type AnyCall, type NewCommand, submit } from "../../http/route.ts";
import type { AnswerOptions } from "../../http/writes/submit-change.ts";
import { findHoldInJournal } from "./recorded-hold.ts";

const holdLookupTimedOut = problem(
  "unavailable",
  "No replica could look the hold up in time. This request has changed nothing; send it again.",
);

/** Names the hold's order only if another payment made it, so that a repeated callback loads nothing. */
function orderOfOtherPayment(
  hold: HoldRow | undefined,
  reference: string | undefined,
): Pick<Settlement, "order"> {
  if (hold?.end?.order === undefined || reference === undefined) return {};
  return hold.marks?.payment === paymentDigest(hold, reference) ? {} : { order: hold.end.order };
}

/**
 * Programs for 1.0 refund a payment if the answer has another `reference`. So a payment that the order has ever named sees its
 * own, whatever staff have corrected since, unless the hold had already refused it.
 */
function orderForPayment(
  state: OrderState,
  hold: HoldRow | undefined,
  reference: string | undefined,
): OrderState {
  if (reference === undefined || state.events === undefined || isErased(state)) return state;
  const wasNamed = reference === state.order.reference || wasCorrectedTo(state, reference);
  if (!wasNamed || (hold && paymentRefusalCause(hold, reference) !== undefined)) return state;
  const events = state.events.map((event) =>
    event.kind === "payment-changed" ? { ...event, texts: { ...event.texts, reference } } : event,
  );
  return { ...state, events };
}

/**
 * The rules record a payment in doubt only after they have seen the hold's order. Loading that order would slow every
 * checkout, so a command names it only once the rules have answered with a doubt.
 */
export function submitConfirmation(
  call: AnyCall,
  command: Extract<NewCommand, { readonly kind: "confirm-hold" | "settle-hold" }>,
  options?: AnswerOptions,
): void {
  submit(call, command, {
    ...options,
    followUp: ({ reason, facts }) =>
      reason === "payment-in-doubt" && command.order === undefined
        ? () => submit(call, { ...command, order: facts?.order as OrderNumber }, options)
        : undefined,
  });
}

export function settleHold(call: AnyCall, request: Omit<Settlement, "searched" | "recorded">): void {
  const { context, http } = call;
  const { replicas } = context;
  const deadlineMs = readDeadlineMs(http);
  const askedMs = context.now();
  const send = (searched: number, recorded: number, hold: HoldRow | undefined): void =>
    runRequestStep(http, () =>
      submitConfirmation(
        call,
        {
          kind: "settle-hold",
          ...request,
          ...orderOfOtherPayment(hold, request.reference),
          searched: position(searched),
          recorded: position(recorded),
        },
        { showCurrentOrder: (state) => orderForPayment(state, hold, request.reference) },
      ),
    );
  return replicas.ask(
    { kind: "hold", hold: request.hold },
    { kind: "latest" },
    "leader",
    deadlineMs,
    (found) => {
      recordWait(http, "read replica", askedMs);
      const rows = found.kind === "rows" ? tryReadRows(found.rows, holdRow) : undefined;
      if (found.kind !== "rows" || rows === undefined) return respondProblem(http, holdLookupTimedOut);
      if (rows.length > 0) return send(0, 0, rows[0]);
      return findHoldInJournal(context, deadlineMs, request.hold, found.position, (search) => {
        recordWait(http, "read replica", askedMs);
        return search === undefined
          ? respondProblem(http, holdLookupTimedOut)
          : send(search.searched, search.recorded, search.hold);
      });
    },
  );
}
