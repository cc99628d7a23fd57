/** The dialog that exchanges units of an order for other items. It shows the price difference before saving. */
import type { JSX } from "preact";
import { useAsyncData } from "../shared/market-data.ts";
import { previewExchange, proposeTaxes, readBoughtLines, returnedAmounts } from "./exchange-quote.ts";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field, NoteField, type PreparedChange } from "./forms.tsx";
import { type Api, hasConnectorRules, type OrderProps, useApiGet, useOffice } from "./office.ts";
import { sharedPaymentWarning } from "./payment.tsx";
import { PurchaseFields, PurchaseSummary, useFormValues } from "./purchase-form.tsx";
import { originsOf, toPricedLines } from "./refund-preview.ts";
import { ReturnFields, returnedLines, returnRequestBody } from "./returns.tsx";
import { prepare, RefundSummary, refundInstruction } from "./review.tsx";
import { recordedTaxes } from "./tax-rates.ts";

function NewUnitsFields({ order }: OrderProps): JSX.Element {
  const { request, caller } = useOffice();
  const { decimals } = caller;
  const values = useFormValues();
  const { data: bought } = useAsyncData(`${order.number}`, () => readBoughtLines(request, order));
  const selling = useApiGet<readonly Api["Location"][]>("locations").data?.filter(({ sells }) => sells) ?? [];
  const units = returnedLines(order, values);
  const known = bought && { bought, returned: returnedAmounts(order, bought, units), values, decimals };
  // Downloads are booked at the default location, which says nothing about where goods lie.
  const origins = units.flatMap((each) => originsOf(order, each));
  const hasGoods = units.some(({ line }) => order.lines[line]?.unfulfilled !== undefined);
  const origin = origins.find((name) => name !== "default") ?? (hasGoods ? origins[0] : "");
  const options = selling.map(({ name }) => [name, name] as const);
  return (
    <>
      <PurchaseFields
        label="New items"
        recorded={recordedTaxes(toPricedLines(order))}
        propose={(line, lines, hasOneTax) => known && proposeTaxes(line, lines, known, hasOneTax)}
      />
      {selling.length > 1 && (
        <Field
          key={origin}
          label="New units from"
          name="from"
          value={origin}
          options={[["", "any location"], ...options]}
        />
      )}
      {hasConnectorRules({ caller }) && (
        <Field
          label="The difference is paid elsewhere: as cash or a bank transfer"
          name="differenceElsewhere"
          type="checkbox"
        />
      )}
      {!values.differenceElsewhere && (
        <Field
          label="Reference"
          name="reference"
          hint="The payment's id, if the customer pays a difference"
        />
      )}
      <Field label="Another customer" name="customer" hint="Only to hand the units on" />
      {values.customer && values.customer !== order.customer && (
        <Field label="Address" name="address" type="lines" />
      )}
    </>
  );
}

export function ExchangeDialog({ order }: OrderProps): JSX.Element {
  const office = useOffice();
  const { money, caller, go } = office;
  const review = async (values: FormValues): Promise<PreparedChange> => {
    const asked = returnRequestBody(order, values, caller.decimals);
    const { body, shown, warnings, save } = await prepare(office, () =>
      previewExchange(office, order.number, asked, values),
    );
    const { differenceMinor: difference, offer, from } = body;
    const ending = [
      ["Credit for the returned units", 0 - shown.credit.refundMinor],
      [difference < 0 ? "The customer gets back" : "The customer pays", Math.abs(difference), "total"],
    ] as const;
    return {
      summary: (
        <>
          <RefundSummary shown={shown.credit} result="Credit" />
          <PurchaseSummary {...shown.purchase} ending={ending} />
          {body.paidElsewhere && (
            <p>The difference is paid elsewhere, and not through your payment provider.</p>
          )}
          {await sharedPaymentWarning(office, values.reference, order.number)}
          {offer && <p>This uses the customer's offer from the waiting list.</p>}
          {warnings.length > 0 && <p class="failure">{warnings.join(" ")}</p>}
          {from && warnings.length === 0 && <p>New units that lie on a shelf come from {from}.</p>}
        </>
      ),
      async run() {
        const { number } = await save();
        const refund = body.paidElsewhere
          ? `Pay the customer ${money(-difference)} yourself.`
          : refundInstruction(office, -difference);
        const settlement = difference < 0 ? refund : `Collect ${money(difference)}.`;
        go(`/orders/${number}`);
        return `Exchanged for order #${number}. ${difference === 0 ? "Nothing is owed." : settlement}`;
      },
    };
  };
  return (
    <DialogButton label="Exchange" review={review}>
      <ReturnFields order={order} amount="Credit amount" />
      <NewUnitsFields order={order} />
      {order.adjustments?.some(({ kind }) => kind === "discount") && (
        <Field
          label="Keep the discount of the returned units"
          name="keepsDiscount"
          type="checkbox"
          value="on"
        />
      )}
      <NoteField />
    </DialogButton>
  );
}
