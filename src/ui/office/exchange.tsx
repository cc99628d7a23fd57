/** The dialog that exchanges units of an order for other items. It shows the price difference before saving. */

import type { JSX } from "preact";
import { useAsyncData } from "../shared/market-data.ts";
import { previewExchange, proposeTaxes, readBoughtLines, returnedAmounts } from "./exchange-quote.ts";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field, NoteField, type PreparedChange } from "./forms.tsx";
import { MovementReferenceField, wayLabels } from "./money-dialog.tsx";
import { type Api, type OrderProps, useApiGet, useOffice } from "./office.ts";
import { OrderFormFields, QuoteSummary, useFormValues } from "./order-form.tsx";
import { originsOf, toPricedLines } from "./refund-preview.ts";
import { ReturnFields, returnedLines, returnRequestBody } from "./returns.tsx";
import { Afterwards, prepare, RefundSummary, readBalanceSentence } from "./review.tsx";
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
      <OrderFormFields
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
      <Field
        label="Difference paid"
        name="paid"
        value="unpaid"
        options={Object.entries(wayLabels)}
        hint="Leave “not yet” until the money has arrived, or if the buyer gets the difference back later"
      />
      {values.paid === "provider" && (
        <Field label="Payment's id" name="reference" hint="If the new items cost more" />
      )}
      <MovementReferenceField method={values.paid} />
      <Field label="Another customer" name="customer" hint="Only if the new items are for somebody else" />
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
    const { body, shown, save } = await prepare(office, () =>
      previewExchange(office, order.number, asked, values),
    );
    const { differenceMinor: difference, offer, from } = body;
    const { balance } = shown.quote;
    const method = body.paid === "elsewhere" && wayLabels[values.paid as keyof typeof wayLabels];
    return {
      summary: (
        <>
          <RefundSummary shown={shown.credit} result="Credit" />
          <QuoteSummary {...shown.quote} />
          {method && <p>This records that the whole difference changes hands {method}.</p>}
          {offer && <p>This uses the customer's offer from the waiting list.</p>}
          {from && <p>New units that lie on a shelf come from {from}.</p>}
          <Afterwards balance={balance} />
        </>
      ),
      async run() {
        const placed = await save();
        const owed = await readBalanceSentence(office, placed.number);
        go(`/orders/${placed.number}`);
        // The balance counts a difference in cash as paid already.
        const handOver = method && difference < 0 ? ` Now pay ${money(-difference)} ${method}.` : "";
        return `Exchanged for order #${placed.number}.${handOver} ${handOver && owed ? `Afterwards: ${owed}` : owed}`;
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
