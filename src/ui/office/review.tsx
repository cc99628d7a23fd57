/** The second step of the dialogs that move money: the amounts are shown first, and only what was shown is saved. */

import type { JSX } from "preact";
import type { PreparedChange } from "./forms.tsx";
import { balanceSentence, handLabels } from "./money-words.ts";
import { type Api, isRefusal, type Office, type Order, RequestRefusedError, useOffice } from "./office.ts";
import { Receipt } from "./pieces.tsx";
import { breakdownRows, type ReceiptRow } from "./receipt.ts";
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
export const Afterwards = ({ balance }: { readonly balance: Order["balance"] }): JSX.Element => (
  <p>
    Afterwards: <strong>{balanceSentence(balance, useOffice().money)}</strong>
  </p>
);

/** Says who owes what after a saved change. It never rejects, or staff would make the change again. */
export const readBalanceSentence = ({ request, money }: Office, number: number): Promise<string> =>
  request<Api["Purchase"]>("GET", `orders/${number}/purchase`).then(
    ({ data }) => balanceSentence(data.balance, money),
    () => "Reload the order to see who owes what.",
  );

/** Reviews a change of a purchase's money. Its `version` makes the market refuse it if the dry run is outdated. */
export async function reviewMoney(
  office: Office,
  number: number,
  route: string,
  body: { readonly version: Api["Purchase"]["version"] },
  message: string,
  rows: readonly ReceiptRow[] = [],
): Promise<PreparedChange> {
  const path = `orders/${number}/${route}`;
  const { data } = await office.request<Order>("POST", `${path}?dryRun=true`, body);
  return {
    summary: [rows.length > 0 && <Receipt rows={rows} />, <Afterwards balance={data.balance} />],
    async run() {
      await office.request("POST", path, body);
      return `${message} Afterwards: ${await readBalanceSentence(office, number)}`;
    },
  };
}

export const moneyAdvice = "Some money may not be recorded, so check the list under “Money”.";

/**
 * Records the movements that belong to a change which is already saved. It resolves to a warning unless all are
 * recorded, and never rejects, or staff would make that change again.
 */
export async function recordMovements(
  { request }: Office,
  { number }: Order,
  movements: readonly object[],
): Promise<string | undefined> {
  const isUnknown = (error: unknown): boolean => isRefusal(error, "outcome-unknown");
  try {
    for (const movement of movements) {
      const send = () => request("POST", `orders/${number}/movements`, movement);
      // The tab has kept an unanswered write, so sending it again records it once.
      await send().catch((error: unknown) => (isUnknown(error) ? send() : Promise.reject(error)));
    }
    return undefined;
  } catch (error) {
    return isUnknown(error) ? moneyAdvice : `${moneyAdvice} ${(error as Error).message}`;
  }
}

/**
 * A buyer who has paid only a deposit cannot be handed a whole refund. The refund then lowers their debt, and
 * `handBack` is what the market lets staff pay afterwards.
 */
async function prepareRefund(office: Office, number: number, kind: RefundAction, asked: RefundRequest) {
  const prepareAs = (body: RefundRequest) =>
    prepare(office, () => previewRefund(office, number, kind, body), { isCheckedByMarket: true });
  try {
    return { ...(await prepareAs(asked)), handBack: undefined };
  } catch (error) {
    const { movement, reference, ...rest } = asked;
    const exceedsReceived =
      isRefusal(error, "movement-refused") && error.details.obstacle === "exceeds-received";
    if (!exceedsReceived || !movement || kind === "correction") throw error;
    const prepared = await prepareAs({ ...rest, paidElsewhere: false });
    const minor = prepared.balance?.byHandMinor;
    if (!minor) throw error;
    return { ...prepared, handBack: { reference, ...movement, amountMinor: -minor } };
  }
}

/** Reviews a refund of any kind, or its correction. `message` reports the success. */
export async function reviewRefund(
  office: Office,
  { number, type }: Order,
  kind: RefundAction,
  asked: RefundRequest,
  message: string,
): Promise<PreparedChange> {
  const { balance, shown, save, handBack } = await prepareRefund(office, number, kind, asked);
  const deposit = handBack && `${office.money(-handBack.amountMinor)} ${handLabels[handBack.method]}`;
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
      deposit ? (
        <p>
          The buyer has paid only a part. {balanceSentence(balance, office.money)} This also records that you
          hand back <strong>{deposit}</strong>.
        </p>
      ) : (
        type === "buy" && balance && <Afterwards balance={balance} />
      ),
      advice.map((text) => <p class="failure">{text}</p>),
    ],
    async run() {
      const saved = await save();
      const recorded = recordedRefund(saved);
      const warning = await recordMovements(
        office,
        saved,
        handBack ? [{ ...handBack, ifRevision: saved.revision }] : [],
      );
      const method = kind === "correction" ? undefined : asked.movement?.method;
      const due =
        deposit ??
        ((method === "cash" || method === "bank") &&
          `${office.money(recorded.refundMinor)} ${handLabels[method]}`);
      const payment = due ? [warning ?? `Now pay ${due}. Afterwards:`] : [];
      const owed =
        type === "buy"
          ? await readBalanceSentence(office, number)
          : `Reclaim ${office.money(recorded.refundMinor)}.`;
      const differs = !isSame({ ...shown, ...recorded }, shown);
      return `${[message, ...payment, owed, ...advice].join(" ")}${differs ? " The recorded amounts differ from the review: see Refunds." : ""}`;
    },
  };
}
