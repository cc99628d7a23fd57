/** The request behind “Record money”, and the words for its refusals. */
import { unpaidOf } from "./money-needs.ts";
import { type Method, methodLabels } from "./money-remedies.ts";
import { type Api, isRefusal, type Office, type Order, withQuery } from "./office.ts";
import { refundsOfAmount } from "./whole-refunds.ts";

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

/** A request that the market would accept, and the balance that it would leave. */
interface Entry {
  readonly path: string;
  readonly body: object;
  readonly balance: Order["balance"];
}

/** The purchase's version makes sure that of two entries for one debt, the market accepts only the first. */
async function previewEntry(
  { request }: Tools,
  { version }: Purchase,
  path: string,
  fields: object,
): Promise<Entry> {
  const body = { ...fields, version };
  const { data } = await request<Order>("POST", `${path}?dryRun=true`, body);
  return { path, body, balance: data.balance };
}

/**
 * Returns the entry that marks a refund as paid elsewhere, if this money pays exactly that refund, and its order takes
 * the mark. Throws if the money pays several refunds.
 */
async function previewWholeRefund(
  tools: Tools,
  purchase: Purchase,
  orders: readonly Order[],
  { amountMinor, method, reference, note }: Movement,
): Promise<Entry | undefined> {
  // A negative `providerBalanceMinor` is what the provider cannot pay. Marking more could race a program's transfer.
  if (amountMinor < (purchase.providerBalanceMinor ?? 0)) return undefined;
  const [first, second] = refundsOfAmount(-amountMinor, purchase, orders);
  if (first === undefined) return undefined;
  if (second !== undefined)
    throw new Error(
      `Each refund is recorded by itself. Enter ${tools.money(first.amountMinor)} first, and then the other ${tools.money(-amountMinor - first.amountMinor)}.`,
    );
  const fields = { ...first.body, movement: { method, reference }, note };
  return await previewEntry(tools, purchase, first.path, fields).catch((error: unknown) => {
    if (isRefusal(error, "payment-not-applicable") || isRefusal(error, "too-many-changes")) return undefined;
    throw error;
  });
}

/** Chooses the request that records this money, and asks the market what it would leave. Throws an error to show to the user. */
export async function previewMovement(
  tools: Tools,
  { purchase, orders }: Readonly<{ purchase: Purchase; orders: readonly Order[] }>,
  order: Order,
  movement: Movement,
): Promise<Entry & { readonly message: string }> {
  // The market does not check a mark against the debt, so a movement's dry run checks the amount first.
  const entry = await previewEntry(tools, purchase, `orders/${order.number}/movements`, movement).catch(
    async (error: unknown) => {
      if (!isRefusal(error, "movement-refused")) throw error;
      throw new Error(await refusalText(tools, order, movement, error.details as object));
    },
  );
  const { amountMinor, method, correction, formerMethod } = movement;
  const isPaidBack = amountMinor < 0 && !correction && !formerMethod;
  const mark = isPaidBack ? await previewWholeRefund(tools, purchase, orders, movement) : undefined;
  // Staff pay last, because until the debt is recorded as paid, a program may pay it too.
  const payment = ` Now pay ${tools.money(-amountMinor)} for order #${purchase.orders.join(", #")} ${methodLabels[method]}.`;
  return {
    ...(mark ?? entry),
    message: `It is recorded.${isPaidBack && method !== "chargeback" ? payment : ""}`,
  };
}
