/** The requests of the remedies that money-needs.ts offers. Each remedy is one request, and the market does all arithmetic. */
import { present } from "../../lib/assert.ts";
import { unpaidOf } from "./money-needs.ts";
import { type Api, type Office, type Order, RequestRefusedError, withQuery } from "./office.ts";

type Purchase = Api["Purchase"];
type Tools = Pick<Office, "request" | "money">;

export const methodLabels = {
  cash: "in cash",
  bank: "by bank transfer",
  chargeback: "by a chargeback",
} as const;
export type Method = keyof typeof methodLabels;

/** Follows the right method in the text of a correction. */
export const insteadOfText = (formerMethod: string | undefined): string =>
  formerMethod ? ` instead of ${methodLabels[formerMethod as Method] ?? "without a method"}` : "";

export const chargeOf = (order: Order): number =>
  order.exchange?.differenceMinor ?? order.grandTotalMinor ?? order.totalMinor;

/** The outcome for a provider that holds this much less than it should. Below 0, the shop owes what it cannot refund. */
const outcomeOf = (shortfallMinor: number): object =>
  shortfallMinor < 0
    ? { outcome: "refused", reason: "exceeds-payments", amountMinor: -shortfallMinor }
    : { outcome: shortfallMinor > 0 ? "shortfall" : "settled", amountMinor: shortfallMinor };

type PlainRequest = Readonly<{ method: string; path: string; body: object; message: string }>;

/** The remedies that move no money. `lackingMinor` is what the provider holds less than staff were told to check. */
export const plainRemedies = {
  "check-again": ({ payments = [] }: Purchase, number: number): PlainRequest => ({
    method: "POST",
    path: `orders/${number}/payment`,
    // The market ignores an unchanged payment unless it has a note.
    body: {
      paid: "provider",
      reference: present(
        payments.find(({ order }) => order === number),
        "the order's payment",
      ).reference,
      note: "Check again",
    },
    message: "The payout program will check this again.",
  }),
  "mark-refunded": (
    { version, payout, providerBalanceMinor = 0 }: Purchase,
    number: number,
    lackingMinor = 0,
  ): PlainRequest => ({
    method: "POST",
    path: `orders/${number}/purchase/outcome`,
    body: {
      // An outcome's only precondition is the purchase's version, so the order's page must not add its own.
      ifRevision: undefined,
      version,
      ...outcomeOf(lackingMinor + Math.min(0, providerBalanceMinor)),
      // A program that has run before may have left a key, which its next transfer must use.
      transferKey: payout?.transferKey,
    },
    message: "The refunds are marked as made.",
  }),
  "remove-note": (_: Purchase, number: number): PlainRequest => ({
    method: "PATCH",
    path: `orders/${number}`,
    body: { metadata: { payout: null } },
    message: "The note is removed.",
  }),
};

/** A body of `POST /orders/:number/movements`. Money that goes out is negative. */
export interface Movement {
  readonly amountMinor: number;
  readonly method: Method;
  readonly reference?: string;
  readonly correction?: true;
  readonly formerMethod?: string;
  readonly note?: string;
}

/** Names what the order's customer owes for other purchases. It is empty if there is nothing, or the key cannot tell. */
async function otherDebts({ request, money }: Tools, { number, customer }: Order): Promise<string> {
  if (customer === undefined) return "";
  const path = withQuery("purchases", { customer });
  const { data = [] } = await request<readonly Purchase[]>("GET", path).catch(() => ({ data: undefined }));
  return data
    .filter(({ orders, balance }) => balance?.owedBy === "buyer" && !orders.includes(number))
    .map((other) => {
      const order = other.orders.find((each) => unpaidOf(other, each) !== 0) ?? other.orders[0];
      return `#${order} (${money(other.balance?.amountMinor ?? 0)})`;
    })
    .join(", ");
}

/** Says what to do about a movement that the market has refused. */
async function refusalText(
  tools: Tools,
  order: Order,
  { amountMinor, method, correction, formerMethod }: Movement,
  { obstacle, availableMinor = 0 }: { readonly obstacle?: string; readonly availableMinor?: number },
): Promise<string> {
  const available = tools.money(availableMinor);
  if (obstacle === "unknown-balance")
    return "It is not known who owes what. First resolve what the order's page says, or state under “Edit payment” how it was paid. If that cannot be found out, settle by hand, and then record the money.";
  if (obstacle === "exceeds-movements")
    return `At most ${available} can be ${correction || formerMethod ? "corrected. Check the entry's direction, amount and method in the cash book" : "entered here"}. A refund or a payment that was entered in its own dialog is taken back there, with “Correct” or “Edit payment”.`;
  if (amountMinor > 0) {
    const [here, rest] =
      availableMinor > 0
        ? [`The buyer owes only ${available} here. Enter ${available} here, and`, "rest"]
        : ["The buyer owes nothing here. Enter", "money"];
    const others = await otherDebts(tools, order);
    return [
      `${here} the ${rest} on the buyer's other open orders${others ? `: ${others}.` : ". None is known, so check the amount, and whose order it pays."}`,
      order.refundedMinor &&
        "If they have paid the total from before its refunds, say so under “Edit payment” instead.",
      `If any of it pays no order, ${method === "cash" ? "hand that back as change" : "transfer that back"}, and record it neither in nor out. Your ${method === "cash" ? "till" : "bank account"} then agrees with the cash book.`,
    ]
      .filter(Boolean)
      .join(" ");
  }
  const rest = `under “Refund”, as paid back ${methodLabels[method]}`;
  if (obstacle === "provider-refunds")
    return [
      availableMinor > 0
        ? `Either enter at most ${available} here, and leave the rest to your provider, or enter nothing here, and pay a whole refund yourself.`
        : "What is open is left to your provider.",
      "To pay a refund of which nobody has paid any part, press “Correct” beside that refund, and choose how it is paid back.",
      "For an exchange's difference, press “Edit payment” on the new order.",
      `Record any further refund ${rest}.`,
    ].join(" ");
  return availableMinor > 0
    ? `You owe the buyer only ${available}. Enter ${available} here, and any rest ${rest}.`
    : `You owe the buyer nothing. Record a new refund ${rest}.`;
}

/** Throws unless the cash book has this amount under that method. The dry run of a change of method finds that out. */
export async function checkFormerMethod(
  { request, money }: Tools,
  { number }: Order,
  amountMinor: number,
  formerMethod: string | undefined,
): Promise<void> {
  if (amountMinor === 0 || !formerMethod) return;
  const body = { amountMinor, formerMethod, method: formerMethod === "cash" ? "bank" : "cash" };
  await request("POST", `orders/${number}/movements?dryRun=true`, body).catch((error: unknown) => {
    if (!(error instanceof RequestRefusedError) || error.details.reason !== "movement-refused") throw error;
    throw new Error(
      `The cash book does not have these ${money(Math.abs(amountMinor))} under that method. Choose the method that it has them under now. If it has several, first correct them to one with “Record money”.`,
    );
  });
}

/** Asks the market what a movement would leave. Throws an error to show to the user. */
export async function previewMovement(
  tools: Tools,
  purchase: Purchase,
  order: Order,
  movement: Movement,
): Promise<Omit<PlainRequest, "method"> & { readonly balance: Order["balance"] }> {
  const [path, body] = [`orders/${order.number}/movements`, { ...movement, version: purchase.version }];
  const { data } = await tools
    .request<Order>("POST", `${path}?dryRun=true`, body)
    .catch(async (error: unknown) => {
      if (!(error instanceof RequestRefusedError) || error.details.reason !== "movement-refused") throw error;
      throw new Error(await refusalText(tools, order, movement, error.details as object));
    });
  const { amountMinor, method, correction, formerMethod } = movement;
  // Staff pay last, because until the debt is recorded as paid, a program may pay it too.
  const isToPay = amountMinor < 0 && method !== "chargeback" && !correction && !formerMethod;
  const payment = ` Now pay ${tools.money(-amountMinor)} for order #${purchase.orders.join(", #")} ${methodLabels[method]}.`;
  return { path, body, balance: data.balance, message: `It is recorded.${isToPay ? payment : ""}` };
}
