/** The second step of the dialogs that move money: the amounts are shown first, and only what was shown is saved. */

import type { JSX } from "preact";
import type { PreparedChange } from "./forms.tsx";
import { balanceSentence } from "./money-needs.ts";
import { type Api, type Office, type Order, RequestRefusedError, useOffice } from "./office.ts";
import { Receipt } from "./pieces.tsx";
import { breakdownRows } from "./receipt.ts";
import {
  isSame,
  previewRefund,
  type RefundAction,
  type RefundPreview,
  type RefundRequest,
  recordedRefund,
} from "./refund-preview.ts";

/**
 * Computes a preview. Its `save` computes it again, and sends its request only if the result is the same. With
 * `isCheckedByMarket`, the request's precondition covers all that the preview depends on, so it is sent at once.
 */
export async function prepare<Preview extends { path: string; body: object; shown: object }>(
  { request }: Office,
  compute: () => Promise<Preview>,
  { isCheckedByMarket = false } = {},
): Promise<Preview & { save(): Promise<Order> }> {
  const preview = await compute();
  let isSent = false;
  const save = async (): Promise<Order> => {
    // A retry is sent as it was: after an unknown outcome, the amounts may have changed through this very request.
    const { body, shown } = isSent || isCheckedByMarket ? preview : await compute();
    if (!isSame([body, shown], [preview.body, preview.shown]))
      throw new RequestRefusedError({
        code: 409,
        message: "The amounts have changed meanwhile, so nothing was saved. Review them again.",
      });
    isSent = true;
    return (await request<Order>("POST", preview.path, body)).data;
  };
  return { ...preview, save };
}

export function RefundSummary(
  props: Pick<RefundPreview, "shown"> & { readonly result: string },
): JSX.Element {
  const { money } = useOffice();
  const { shown } = props;
  const { refundMinor, defaultMinor, overpaidMinor, freedMinor, owedMinor, breakdown, beyond } = shown;
  const { added = [], detail = [] } = Object.groupBy(
    breakdown ? breakdownRows(breakdown) : [],
    ([, , kind]) => kind ?? "added",
  );
  const warnings = [
    refundMinor > defaultMinor && `Only ${money(defaultMinor)} is left of these units.`,
    overpaidMinor && `An earlier refund has already paid ${money(overpaidMinor)} of this.`,
    beyond.length > 0 && `The amount exceeds what you chose. The rest is taken from ${beyond.join(", ")}.`,
    shown.isReferenceUsed && "This order already has a refund with this id.",
    shown.dropsDebt && "This closes more of the order's debt than it pays.",
    owedMinor && `${money(owedMinor)} of a reversed refund stays open.`,
  ].filter(Boolean);
  return (
    <>
      <Receipt rows={[...added, [props.result, refundMinor, "total"], ...detail]} />
      {freedMinor && (
        <p>The buyer also gets {money(freedMinor)} more for units that were returned or cancelled since.</p>
      )}
      {warnings.length > 0 && <p class="failure">{warnings.join(" ")}</p>}
      <p>{[...shown.units, `${money(shown.remainingMinor)} of the order's total remains.`].join(" ")}</p>
    </>
  );
}

/** The last line of a review: who will owe what. */
export const Afterwards = ({ sentence }: { readonly sentence: string }): JSX.Element => (
  <p>
    Afterwards: <strong>{sentence}</strong>
  </p>
);

/** Says who owes what after a saved change. It never rejects, or staff would make the change again. */
export const readBalanceSentence = ({ request, money }: Office, number: number): Promise<string> =>
  request<Api["Purchase"]>("GET", `orders/${number}/purchase`).then(
    ({ data }) => balanceSentence(data, money),
    () => "Reload the order to see who owes what.",
  );

/** Throws if staff would hand money to a buyer who owes some. */
export function checkHandOver(balance: Api["Purchase"]["balance"], money: Office["money"]): void {
  if (balance?.owedBy === "buyer")
    throw new Error(
      `The buyer still owes ${money(balance.amountMinor ?? 0)}, so hand nothing over yet. Choose “not yet”, which sets the amount off against that debt. The order's page then says who owes what.`,
    );
}

/** Reviews a refund of any kind, or its correction. `message` reports the success. */
export async function reviewRefund(
  office: Office,
  { number, type }: Order,
  kind: RefundAction,
  asked: RefundRequest,
  message: string,
): Promise<PreparedChange> {
  const { balance, shown, save } = await prepare(office, () => previewRefund(office, number, kind, asked), {
    isCheckedByMarket: true,
  });
  const { data: purchase } = await office.request<Api["Purchase"]>("GET", `orders/${number}/purchase`);
  // A correction says what happened earlier, so today's balance cannot judge it.
  // A bank takes a chargeback whatever the buyer owes.
  if (
    shown.paidElsewhere &&
    shown.refundMinor > 0 &&
    kind !== "correction" &&
    asked.movement?.method !== "chargeback"
  )
    checkHandOver(balance, office.money);
  const advice = shown.misallocated.map(({ refundId, amountMinor, exchangedFor }) => {
    const remedy =
      exchangedFor === undefined
        ? `Next, press “Correct” on refund ${refundId}, keep its amount, and choose “Allocate it anew”.`
        : "It is an exchange's credit and cannot be corrected, so type the amount when you refund those parts.";
    return `Refund ${refundId} has taken ${office.money(amountMinor)} from other parts of the order, which therefore refund too little. ${remedy}`;
  });
  return {
    summary: [
      <RefundSummary shown={shown} result={type === "buy" ? "Refund" : "To reclaim"} />,
      type === "buy" && balance && (
        <Afterwards sentence={balanceSentence({ ...purchase, balance }, office.money)} />
      ),
      advice.map((text) => <p class="failure">{text}</p>),
    ],
    async run() {
      const recorded = recordedRefund(await save());
      const owed =
        type === "buy"
          ? await readBalanceSentence(office, number)
          : `Reclaim ${office.money(recorded.refundMinor)}.`;
      const differs = !isSame({ ...shown, ...recorded }, shown);
      return `${[message, owed, ...advice].join(" ")}${differs ? " The recorded amounts differ from the review: see Refunds." : ""}`;
    },
  };
}
