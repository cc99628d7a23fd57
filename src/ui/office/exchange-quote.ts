/**
 * Proposes the taxes and the discount of an exchange's new items. The returned items' discount shrinks if the
 * new items cost less. It never grows, because it may have come from a fixed-amount voucher. If old and new items cost
 * the same and have the same taxes, the buyer owes nothing.
 */
import { present } from "../../lib/assert.ts";
import {
  amountPaidForUnits,
  lineAmounts,
  splitByWeight,
  sum,
} from "../../market/money/allocation/line-shares.ts";
import { paymentParts, taxesOf, taxKey } from "../../market/money/allocation/payment-parts.ts";
import { type FormValues, paymentFromForm } from "./form-values.ts";
import { type Api, type Office, type Order, type SendRequest, withQuery } from "./office.ts";
import {
  basketRequestBody,
  type CarriedAmounts,
  computeAdjustments,
  listPrice,
  lookUpEnteredLines,
  type Quote,
  type QuotedLine,
  readItem,
  readQuote,
  scaleAmount,
  type TaxChoice,
} from "./quote.ts";
import {
  isSame,
  previewRefund,
  type RefundPreview,
  type RefundRequest,
  returnedUnitsOfLine,
  toPricedLines,
} from "./refund-preview.ts";
import { recordedTaxes } from "./tax-rates.ts";

type Taxes = readonly TaxChoice[] | undefined;
type BoughtLine = QuotedLine & { readonly taxes: Taxes };
type ReturnedLines = readonly (BoughtLine &
  Readonly<{ amounts: readonly number[]; discountMinor: number }>)[];

/** The order's lines with their products and taxes. */
export async function readBoughtLines(request: SendRequest, order: Order): Promise<readonly BoughtLine[]> {
  const taxes = recordedTaxes(toPricedLines(order));
  const items = await Promise.all(order.lines.map(({ id }) => readItem(request, id)));
  return order.lines.map((line, i) => ({ ...line, product: items[i]?.product, taxes: taxes[i] }));
}

/** The returned units, with the discount and the amount of each tax that was paid for them. */
export function returnedAmounts(
  order: Order,
  bought: readonly BoughtLine[],
  units: RefundRequest["lines"] = [],
): ReturnedLines {
  const priced = toPricedLines(order);
  const [ofLines, parts, taxes] = [lineAmounts(priced).amounts, paymentParts(priced), taxesOf(priced)];
  return units.map(({ line, quantity }) => {
    const [whole, before] = [present(bought[line], "a returned line"), returnedUnitsOfLine(order, line)];
    const shareOf = (minor = 0): number => amountPaidForUnits(minor, whole.quantity, before, quantity);
    const roundedShareOf = (minor = 0): number =>
      scaleAmount(minor, before + quantity, whole.quantity) - scaleAmount(minor, before, whole.quantity);
    const { share, discounted } = present(ofLines[line], "a returned line");
    const ofLine = parts[line]?.taxes ?? [];
    // The added taxes take the odd cent, so that price, discount and taxes add up to what was paid for the units.
    const net = Math.min(shareOf(discounted), shareOf(share));
    const added = splitByWeight(
      shareOf(share) - net,
      ofLine.map((minor, i) => (taxes[i]?.included ? 0 : minor)),
    );
    const paid = new Map(
      taxes.map((tax, i) => [taxKey(tax), tax.included ? roundedShareOf(ofLine[i]) : added[i]]),
    );
    const amounts = (whole.taxes ?? []).map(
      ({ label = "", included }) => paid.get(taxKey({ label, included })) ?? 0,
    );
    const discountMinor = whole.priceMinor * quantity - net;
    return { ...whole, quantity, amounts, discountMinor };
  });
}

export const goodsOf = ({ product, id }: QuotedLine): string | number => product ?? id;

/** The taxes that all of these lines have. Undefined if they differ, or if there are no lines. */
export const commonTaxes = (all: readonly Taxes[]): Taxes =>
  all.every((taxes) => isSame(taxes, all[0])) ? all[0] : undefined;

/**
 * Finds the returned lines that a new line replaces, and the new lines that replace them together with it. Lines of the
 * same product are paired. The remaining new lines replace the remaining returned lines, if any.
 */
function replacementOf(
  line: QuotedLine,
  lines: readonly QuotedLine[],
  returned: ReturnedLines,
): Readonly<{ group: readonly QuotedLine[]; old: ReturnedLines }> {
  const paired = new Set(returned.map(goodsOf).filter((goods) => lines.map(goodsOf).includes(goods)));
  const keyOf = (each: QuotedLine) => (paired.has(goodsOf(each)) ? goodsOf(each) : undefined);
  const isInGroup = (each: QuotedLine): boolean => keyOf(each) === keyOf(line);
  return { group: lines.filter(isInGroup), old: returned.filter(isInGroup) };
}

/**
 * Proposes the taxes of the same item or product in the order. Another product gets those of the units that it replaces
 * only if the shop `hasOneTax`, because anything else would be a guess.
 */
export function proposeTaxes(
  line: QuotedLine,
  lines: readonly QuotedLine[],
  known: { bought: readonly BoughtLine[]; returned: ReturnedLines; values: FormValues; decimals: number },
  hasOneTax: boolean,
): Taxes {
  const { bought, returned, values, decimals } = known;
  const { group, old } = replacementOf(line, lines, returned);
  const sameProduct = bought.filter((each) => goodsOf(each) === goodsOf(line));
  const models = [
    sameProduct.filter(({ id }) => id === line.id),
    sameProduct,
    ...(hasOneTax ? [old, returned] : []),
  ];
  const taxes = commonTaxes(models.find(({ length }) => length > 0)?.map((each) => each.taxes) ?? []);
  // No rate fits a bundle whose parts have different ones. Its amounts hold for one at the same price and discount.
  const keepsDiscount = values.keepsDiscount && group.length === 1 && old.length === 1;
  const alike = values.discount
    ? []
    : old.filter(({ discountMinor }) => keepsDiscount || discountMinor === 0);
  const twin = alike.find((each) => listPrice(each) === listPrice(line) && isSame(each.taxes, taxes));
  const amountOf = (i: number) => twin && ((twin.amounts[i] ?? 0) / 10 ** decimals).toFixed(decimals);
  return taxes?.map((tax, i) => ({ ...tax, rate: tax.rate || (amountOf(i) ?? "") }));
}

/** The discount and the taxes that each new line takes over from the units that it replaces. */
function carryOver(
  order: Order,
  returned: ReturnedLines,
  lines: readonly QuotedLine[],
  keepsDiscount: boolean,
): readonly CarriedAmounts[] {
  const given = order.adjustments?.filter(({ kind, of }) => kind === "discount" && of === undefined);
  const [label, ...otherLabels] = new Set(given?.map((discount) => discount.label));
  const discount = { kind: "discount", ...(label && otherLabels.length === 0 && { label }) } as const;
  return lines.map((each, line): CarriedAmounts => {
    const { group, old } = replacementOf(each, lines, returned);
    const [prices, oldPrice] = [group.map(listPrice), sum(old.map(listPrice))];
    const before = sum(old.map(({ discountMinor }) => discountMinor));
    const kept = keepsDiscount ? Math.min(before, scaleAmount(before, sum(prices), oldPrice)) : 0;
    const ownShare = (minor: number): number => splitByWeight(minor, prices)[group.indexOf(each)] ?? 0;
    const taxes = sum(prices) === oldPrice && oldPrice > 0 && commonTaxes(old.map((was) => was.taxes));
    const amountOf = (i: number): number => ownShare(sum(old.map(({ amounts }) => amounts[i] ?? 0)));
    return {
      discount: { ...discount, line, amountMinor: -ownShare(kept) },
      old: taxes
        ? { valueMinor: listPrice(each) - ownShare(before), taxes, amounts: taxes.map((_, i) => amountOf(i)) }
        : undefined,
    };
  });
}

/** Finds a hold for exactly these lines that a waiting list has offered to the customer, if there is one. */
async function findWaitingListOffer(
  request: SendRequest,
  lines: readonly QuotedLine[],
  customer?: string,
): Promise<Api["Hold"] | undefined> {
  if (!customer) return undefined;
  const { data: holds } = await request<readonly Api["Hold"][]>("GET", withQuery("holds", { customer }));
  const unitsOf = (all: readonly Pick<QuotedLine, "id" | "quantity">[]): string =>
    all.map(({ id, quantity }) => [id, quantity]).join();
  return holds.find((hold) => hold.offer && unitsOf(hold.lines) === unitsOf(lines));
}

interface ExchangePreview {
  readonly path: string;
  readonly body: ReturnType<typeof basketRequestBody> &
    ReturnType<typeof paymentFromForm> &
    Readonly<{
      return: RefundRequest["lines"];
      offer: Api["Hold"]["id"] | undefined;
      from: readonly string[] | undefined;
      differenceMinor: number;
    }>;
  readonly order: Order;
  readonly shown: Readonly<{ credit: RefundPreview["shown"]; quote: Quote }>;
}

/** Reads the order afresh, and returns the request that makes the exchange. `asked` is the return within it. */
export async function previewExchange(
  office: Pick<Office, "request" | "money" | "caller">,
  number: number,
  asked: RefundRequest,
  values: FormValues,
): Promise<ExchangePreview> {
  const { request, caller } = office;
  const { order, body, shown: credit } = await previewRefund(office, number, "return", asked);
  const returned = returnedAmounts(order, await readBoughtLines(request, order), asked.lines);
  const picked = await lookUpEnteredLines(request, values);
  const offer = await findWaitingListOffer(request, picked, values.customer || order.customer);
  const lines = picked.map((line, i) => ({ ...line, priceMinor: (offer?.lines[i] ?? line).priceMinor }));
  const carried = carryOver(order, returned, lines, Boolean(values.keepsDiscount));
  const purchase = { lines, adjustments: computeAdjustments(lines, values, caller.decimals, carried) };
  const from = values.from && !offer ? [values.from] : undefined;
  const path = `orders/${number}/exchange`;
  const exchange = {
    ...body,
    return: asked.lines,
    ...basketRequestBody(purchase, values),
    offer: offer?.id,
    from,
    ...paymentFromForm(values),
  };
  const quote = await readQuote(request, path, exchange);
  const { differenceMinor } = present(quote.exchange, "an exchange's amounts");
  return { path, body: { ...exchange, differenceMinor }, order, shown: { credit, quote } };
}
