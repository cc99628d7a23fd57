/** The request behind “Record money”, and the words for its refusals. */
import { unpaidOf } from "./money-needs.ts";
import { type Method, methodLabels } from "./money-remedies.ts";
import { type Api, type Office, type Order, RequestRefusedError, withQuery } from "./office.ts";
import { refundsOfAmount, type WholeRefund } from "./whole-refunds.ts";

type Purchase = Api["Purchase"];
type Tools = Pick<Office, "request" | "money">;

/** A body of `POST /orders/:number/movements`. Money that goes out is negative. */
export interface Movement {
  readonly amountMinor: number;
  readonly method: Method;
  readonly reference?: string;
  readonly correction?: true;
  readonly formerMethod?: string;
  readonly note?: string;
}

const isRefusal = (error: unknown, reason: string): error is RequestRefusedError =>
  error instanceof RequestRefusedError && error.details.reason === reason;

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
    return `At most ${available} can be ${correction || formerMethod ? "corrected. Check the entry's direction, amount and method in the cash book" : "entered here"}. A refund that the order lists as paid elsewhere is taken back with “Correct”, and an order's payment or an exchange's difference with “Edit payment”.`;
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
    if (!isRefusal(error, "movement-refused")) throw error;
    throw new Error(
      `The cash book does not have these ${money(Math.abs(amountMinor))} under that method. Choose the method that it has them under now. If it has several, first correct them to one with “Record money”.`,
    );
  });
}

const readOrder = async ({ request }: Tools, number: number): Promise<Order> =>
  (await request<Order>("GET", `orders/${number}`)).data;

/** A request that the market would accept, and the balance that it would leave. */
interface Entry {
  readonly balance: Order["balance"];
  save(): Promise<unknown>;
}

async function previewEntry({ request }: Tools, path: string, body: object): Promise<Entry> {
  const { data } = await request<Order>("POST", `${path}?dryRun=true`, body);
  return { balance: data.balance, save: () => request("POST", path, body) };
}

/** Returns the refund that this money pays whole, if there is one. Throws if it pays several. */
async function findPaidRefund(
  tools: Tools,
  purchase: Purchase,
  paidMinor: number,
): Promise<WholeRefund | undefined> {
  // Within this limit the provider should hold nothing, with or without the mark, so no transfer can race it.
  if (paidMinor > -(purchase.providerBalanceMinor ?? 0)) return undefined;
  const orders = await Promise.all(purchase.orders.map((number) => readOrder(tools, number)));
  const [first, second] = refundsOfAmount(paidMinor, purchase, orders);
  if (first === undefined || second === undefined) return first;
  throw new Error(
    `Each refund is recorded by itself. Enter ${tools.money(first.amountMinor)} first, and then the other ${tools.money(paidMinor - first.amountMinor)}. You can pay them together afterwards.`,
  );
}

/**
 * A mark's precondition covers only its order, so `checkPurchase` runs before it is sent. Returns undefined if the
 * order takes further money only as movements.
 */
async function previewMark(
  tools: Tools,
  { order: { number, revision }, route, body }: WholeRefund,
  { method, reference, note }: Movement,
  checkPurchase: () => Promise<unknown>,
): Promise<Entry | undefined> {
  const mark = { ...body, movement: { method, reference }, note, ifRevision: revision ?? 0 };
  const entry = await previewEntry(tools, `orders/${number}/${route}`, mark).catch((error: unknown) => {
    if (!isRefusal(error, "payment-not-applicable")) throw error;
  });
  if (entry === undefined) return undefined;
  const save = async (): Promise<unknown> => {
    // If the order has changed, the market refuses the mark, or repeats the reply that an earlier attempt has lost.
    if ((await readOrder(tools, number)).revision === revision) await checkPurchase();
    return await entry.save();
  };
  return { ...entry, save };
}

/** Chooses the request that records this money, and asks the market what it would leave. Throws an error to show to the user. */
export async function previewMovement(
  tools: Tools,
  purchase: Purchase,
  order: Order,
  movement: Movement,
): Promise<Entry & { readonly message: string }> {
  const preview = () =>
    previewEntry(tools, `orders/${order.number}/movements`, { ...movement, version: purchase.version });
  const entry = await preview().catch(async (error: unknown) => {
    if (!isRefusal(error, "movement-refused")) throw error;
    throw new Error(await refusalText(tools, order, movement, error.details as object));
  });
  const { amountMinor, method, correction, formerMethod } = movement;
  const isPaidBack = amountMinor < 0 && !correction && !formerMethod;
  const refund = isPaidBack ? await findPaidRefund(tools, purchase, -amountMinor) : undefined;
  const mark = refund && (await previewMark(tools, refund, movement, preview));
  // Staff pay last, because until the debt is recorded as paid, a program may pay it too.
  const payment = ` Now pay ${tools.money(-amountMinor)} for order #${purchase.orders.join(", #")} ${methodLabels[method]}.`;
  return {
    ...(mark ?? entry),
    message: `It is recorded.${isPaidBack && method !== "chargeback" ? payment : ""}`,
  };
}
