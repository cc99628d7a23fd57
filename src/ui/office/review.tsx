/** The second step of the dialogs that move money: the amounts are shown first, and only what was shown is saved. */
import type { JSX } from "preact";
import type { PreparedChange } from "./forms.tsx";
import {
  type Api,
  hasConnectorRules,
  type Office,
  type Order,
  RequestRefusedError,
  useOffice,
} from "./office.ts";
import { Receipt } from "./pieces.tsx";
import { breakdownRows } from "./receipt.ts";
import {
  isSame,
  previewRefund,
  type RecordedRefund,
  type RefundAction,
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
  props: Pick<Awaited<ReturnType<typeof previewRefund>>, "shown"> & { readonly result: string },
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
    owedMinor && `The buyer is still owed ${money(owedMinor)} afterwards.`,
  ].filter(Boolean);
  return (
    <>
      <Receipt rows={[...added, [props.result, refundMinor, "total"], ...detail]} />
      {freedMinor && (
        <p>The buyer also gets {money(freedMinor)} more for units that were returned or cancelled since.</p>
      )}
      {warnings.length > 0 && <p class="failure">{warnings.join(" ")}</p>}
      <p>{[...shown.units, `${money(shown.remainingMinor)} of the order's payment remains.`].join(" ")}</p>
    </>
  );
}

export const refundInstruction = ({ money }: Office, minor: number): string =>
  minor === 0
    ? "Nothing is to be refunded."
    : `Refund ${money(minor)} with your payment provider, unless your shop does that by itself.`;

/** The part of a payout that the provider cannot make, because the buyer paid elsewhere. */
function beyondProvider(
  { payments = [], providerBalanceMinor }: Api["Purchase"],
  payoutMinor: number,
): number {
  if (providerBalanceMinor === undefined || !payments.some(({ paid }) => paid === "elsewhere")) return 0;
  return Math.max(0, payoutMinor - Math.max(0, providerBalanceMinor));
}

function payoutInstruction(
  office: Office,
  purchase: Api["Purchase"],
  { payoutMinor, paidElsewhere }: RecordedRefund,
): string {
  const { providerBalanceMinor = 0, payout } = purchase;
  const byHandMinor = beyondProvider(purchase, payoutMinor);
  if (byHandMinor > 0)
    return `The buyer paid elsewhere, so your payment provider cannot refund ${office.money(byHandMinor)} of this. Hand that over yourself, and ${byHandMinor < payoutMinor ? "settle by hand once the provider has refunded the rest" : "mark the refund as paid elsewhere"}.`;
  const failedMinor = payout?.current && payout.outcome === "failed" ? payout.amountMinor : 0;
  const unpaidMinor = Math.max(failedMinor, -providerBalanceMinor);
  if (payoutMinor < 0)
    return -payoutMinor <= unpaidMinor
      ? `As far as is known, your payment provider has not paid these ${office.money(-payoutMinor)}, and no longer has to.`
      : `If your payment provider has paid the old refund, the buyer has ${office.money(-payoutMinor)} too much.`;
  return paidElsewhere && payoutMinor === 0
    ? "It is paid elsewhere: do not pay it again."
    : refundInstruction(office, payoutMinor);
}

/** Reviews a refund of any kind, or its correction. `message` reports the success. */
export async function reviewRefund(
  office: Office,
  { number, type }: Order,
  kind: RefundAction,
  asked: RefundRequest,
  message: string,
): Promise<PreparedChange> {
  const { order, shown, save } = await prepare(office, () => previewRefund(office, number, kind, asked), {
    isCheckedByMarket: hasConnectorRules(office),
  });
  const { data: purchase } = await office.request<Api["Purchase"]>("GET", `orders/${number}/purchase`);
  const instruction = (refund: RecordedRefund): string =>
    type === "buy"
      ? payoutInstruction(office, purchase, refund)
      : `Reclaim ${office.money(refund.refundMinor)}.`;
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
      (kind === "correction" || shown.paidElsewhere || beyondProvider(purchase, shown.payoutMinor) > 0) && (
        <p>{instruction(shown)}</p>
      ),
      advice.map((text) => <p class="failure">{text}</p>),
    ],
    async run() {
      // Until the market has adopted rules 13, a change can still arrive between the last reading and this request.
      const recorded = recordedRefund(order, await save());
      const differs = !isSame({ ...shown, ...recorded }, shown);
      return `${[message, instruction(recorded), ...advice].join(" ")}${differs ? " The recorded amounts differ from the review: see Refunds." : ""}`;
    },
  };
}
