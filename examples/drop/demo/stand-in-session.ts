/** The mock Stripe server's record of a Checkout Session, and its conversions from and to Stripe's API objects. */
import type Stripe from "stripe";

export interface Callback {
  /** The serialised event, with the session as it was when the event occurred. */
  readonly payload: string;
  /**
   * `sent` counts the deliveries of this callback that have started, and `accepted` those that the shop answered with
   * 2xx.
   */
  sent: number;
  accepted: number;
}

export interface Refund {
  readonly id: string;
  readonly payment_intent: string;
  readonly amount: number;
  readonly currency: string;
  status: "pending" | "requires_action" | "succeeded" | "failed";
  readonly metadata?: Readonly<Record<string, string>>;
}

export interface Session {
  readonly id: string;
  /** The id of the session's PaymentIntent. */
  readonly payment: string;
  readonly title: string;
  readonly subtotal: number;
  readonly shipping: number;
  readonly takesCode: boolean;
  readonly takesAddress: boolean;
  readonly currency: string;
  readonly paymentMetadata: Readonly<Record<string, string>>;
  readonly metadata: Readonly<Record<string, string>>;
  readonly successUrl: string;
  readonly cancelUrl: string;
  readonly expiresAtMs: number;
  readonly callbacks: Callback[];
  readonly refunds: Refund[];
  /** The status that the next refund starts with, or "refused" to make the refund request fail. */
  nextRefund: Refund["status"] | "refused";
  /** Makes new refund requests fail with a 500, before or after the refund is made. */
  serverError?: "before" | "after" | undefined;
  /** The status of the payment's dispute. One that begins with `warning_` is an inquiry, the others are chargebacks. */
  dispute?: Stripe.Dispute.Status;
  /** How a `prevented` dispute has ended. A resolution has paid the buyer back, and a block has not. */
  prevention?: "block" | "resolution";
  /**
   * What was authorized beyond the session's total, and released by the capture. `asRefund` says that the capture used
   * an API version before 2025-03-31, which records the release as a Refund.
   */
  released?: { readonly amount: number; readonly asRefund: boolean };
  discount: number;
  recipient?: object;
  state: "open" | "expired" | "processing" | "failed" | "paid" | "refunded";
}

export const sessionTotalMinor = ({ subtotal, shipping, discount }: Session): number =>
  subtotal + shipping - discount;

export const isComplete = ({ state }: Session): boolean => state !== "open" && state !== "expired";

const amountReceived = (session: Session): number =>
  session.state === "paid" || session.state === "refunded" ? sessionTotalMinor(session) : 0;

/** Returns the money received for these sessions, minus the refunds that have not failed. The mock charges no fees. */
export function netBalanceMinor(sessions: readonly Session[]): number {
  const refunds = sessions.flatMap((one) => one.refunds).filter(({ status }) => status !== "failed");
  return (
    sessions.reduce((sum, one) => sum + amountReceived(one), 0) -
    refunds.reduce((sum, one) => sum + one.amount, 0)
  );
}

/** Collects the form fields `prefix[NAME]` by their names. */
export const parseFormMap = (form: URLSearchParams, prefix: string): Record<string, string> =>
  Object.fromEntries(
    [...form]
      .filter(([name]) => name.startsWith(`${prefix}[`))
      .map(([name, value]) => [name.slice(prefix.length + 1, -1), value]),
  );

/**
 * Creates a session from the form fields of `POST /v1/checkout/sessions`. Throws if a field is missing or out of range.
 */
export function parseSessionForm(form: URLSearchParams, id: string, payment: string): Session {
  const field = (name: string): string => {
    const value = form.get(name);
    if (value === null) throw new Error(`${name} is missing.`);
    return value;
  };
  const expiresAtMs = 1_000 * Number(field("expires_at"));
  const minutes = (expiresAtMs - Date.now()) / 60_000;
  if (!(minutes >= 30 && minutes <= 24 * 60))
    throw new Error("expires_at must be 30 minutes to 24 hours ahead.");

  const names: string[] = [];
  let amount = 0;
  for (let i = 0; form.has(`line_items[${i}][quantity]`); i++) {
    const price = `line_items[${i}][price_data]`;
    names.push(field(`${price}[product_data][name]`));
    amount += Number(field(`${price}[unit_amount]`)) * Number(field(`line_items[${i}][quantity]`));
  }
  return {
    id,
    payment,
    title: names.join(", "),
    subtotal: amount,
    shipping: Number(form.get("shipping_options[0][shipping_rate_data][fixed_amount][amount]")),
    takesCode: form.get("allow_promotion_codes") === "true",
    takesAddress: form.has("shipping_address_collection[allowed_countries][0]"),
    currency: field("line_items[0][price_data][currency]"),
    metadata: parseFormMap(form, "metadata"),
    paymentMetadata: parseFormMap(form, "payment_intent_data[metadata]"),
    successUrl: field("success_url"),
    cancelUrl: field("cancel_url"),
    expiresAtMs,
    callbacks: [],
    refunds: [],
    nextRefund: "succeeded",
    discount: 0,
    state: "open",
  };
}

/** Maps a session's state to its PaymentIntent's status. As at Stripe, a refunded payment is still "succeeded". */
const intentStatusByState = {
  processing: "processing",
  failed: "requires_payment_method",
  paid: "succeeded",
  refunded: "succeeded",
} as const;

/** Returns the session's PaymentIntent, or `null` if the buyer has not paid yet or there is nothing to pay. */
export function toStripePaymentIntent(
  session: Session,
): { readonly id: string; readonly [field: string]: unknown } | null {
  const { payment: id, state, paymentMetadata: metadata } = session;
  if (state === "open" || state === "expired" || sessionTotalMinor(session) === 0) return null;
  return {
    id,
    object: "payment_intent",
    status: intentStatusByState[state],
    amount: sessionTotalMinor(session) + (session.released?.amount ?? 0),
    amount_received: amountReceived(session),
    currency: session.currency,
    metadata,
  };
}

/** Whether the payment's dispute, if any, allows a refund. An inquiry takes no money, and a won dispute returns it. */
export const isRefundable = ({ dispute, prevention }: Session): boolean =>
  dispute === undefined || dispute === "won" || dispute.startsWith("warning_") || prevention === "block";

export function toStripeDisputes(session: Session): readonly object[] {
  const { dispute: status, prevention } = session;
  if (status === undefined) return [];
  const case_type = prevention ?? (status.startsWith("warning_") ? "inquiry" : "chargeback");
  const hasTakenMoney = case_type === "chargeback" || case_type === "resolution";
  const withdrawal = { object: "balance_transaction", amount: -amountReceived(session) };
  const reinstatement = { ...withdrawal, amount: amountReceived(session) };
  const balance_transactions = status === "won" ? [withdrawal, reinstatement] : [withdrawal];
  return [
    {
      object: "dispute",
      status,
      is_charge_refundable: isRefundable(session),
      payment_method_details: { type: "card", card: { case_type } },
      balance_transactions: hasTakenMoney ? balance_transactions : [],
    },
  ];
}

/** Returns the payment's Refunds, newest first. With `expands`, each contains its balance transaction instead of an id. */
export function toStripeRefunds(session: Session, expands: boolean): readonly object[] {
  const { payment: payment_intent, currency, released, refunds } = session;
  const booked = (refund: Refund, reporting_category: string): object => {
    const id = refund.id.replace("re_", "txn_");
    const transaction = expands ? { id, object: "balance_transaction", reporting_category } : id;
    return {
      object: "refund",
      ...refund,
      balance_transaction: refund.status === "pending" ? null : transaction,
    };
  };
  const listed = refunds.map((one) => booked(one, "refund")).reverse();
  if (!released?.asRefund) return listed;
  const release = { id: `re_rest_${payment_intent}`, payment_intent, amount: released.amount, currency };
  return [...listed, booked({ ...release, status: "succeeded" }, "partial_capture_reversal")];
}

/** Returns the session in Stripe's format. With `expands`, it contains the PaymentIntent instead of its id. */
export function toStripeSession(session: Session, expands = false): object {
  const { id, subtotal, shipping, discount, currency, metadata, recipient = null, state } = session;
  const intent = toStripePaymentIntent(session);
  const paid = intent?.status === "succeeded" ? "paid" : "unpaid";
  return {
    id,
    object: "checkout.session",
    status: isComplete(session) ? "complete" : state,
    expires_at: session.expiresAtMs / 1_000,
    payment_status: sessionTotalMinor(session) === 0 ? "no_payment_required" : paid,
    payment_intent: expands ? intent : (intent?.id ?? null),
    amount_subtotal: subtotal,
    amount_total: sessionTotalMinor(session),
    automatic_tax: { enabled: false },
    total_details: { amount_discount: discount, amount_shipping: shipping, amount_tax: 0 },
    customer_details: isComplete(session) ? { email: `${id}@example.com` } : null,
    collected_information: { shipping_details: recipient },
    currency,
    metadata,
  };
}
