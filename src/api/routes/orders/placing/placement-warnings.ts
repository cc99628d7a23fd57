/**
 * Warns of a fact that the request for a new order has left out. Such a request is not refused, because its buyer may
 * have paid. Few programs read a reply that has succeeded, so the market's log gets each warning too.
 */
import { placedOrderForApi } from "../../../../market/changes/order-for-api.ts";
import { spreadsTaxUnlikeGoods } from "../../../../market/money/allocation/payment-parts.ts";
import { currentReference } from "../../../../market/money/order-payment.ts";
import type { OrderHistory } from "../../../../market/tables/rows.ts";
import type { ViewContext } from "../../../http/writes/change-context.ts";

const unnamedTaxParts =
  'An order\'s included tax does not say what it was charged on, so Bazaar has given a share to the postage or the fees, or none to a line with a tax of its own. Send "of": "goods", "of": "order" or "line" with such a tax.';

const unnamedPayment =
  'A hold was confirmed without a "reference", so its order has none. The reference that the buyer gave the hold is the order\'s "holdReference". Send the payment\'s id with each confirmation.';

function warningsAbout(history: OrderHistory): readonly string[] {
  const { order } = history;
  const warnings: string[] = [];
  if (spreadsTaxUnlikeGoods(order)) warnings.push(unnamedTaxParts);
  if (order.details?.holdReference !== undefined && currentReference(history) === undefined)
    warnings.push(unnamedPayment);
  return warnings;
}

export function placedOrderWithWarnings(
  history: OrderHistory,
  { renderer, warnOnce, isDryRun }: ViewContext,
  secret: string | undefined,
): ReturnType<typeof placedOrderForApi> & { readonly warnings?: readonly string[] } {
  const shown = placedOrderForApi(history, renderer, secret);
  const warnings = warningsAbout(history);
  if (!isDryRun) for (const warning of warnings) warnOnce(warning);
  return warnings.length === 0 ? shown : { ...shown, warnings };
}
