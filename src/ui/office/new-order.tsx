/** The dialog in which staff enter an order by hand. It shows the amounts for review before placing the order. */

import type { JSX } from "preact";
import { type FormValues, parseAmountField, paymentFromForm } from "./form-values.ts";
import { DialogButton, Field, LocationField, type PreparedChange } from "./forms.tsx";
import { movementRow, type NewMovement, PaidFields, wayLabels } from "./money-dialog.tsx";
import { type Api, type Office, type Order, useApiGet, useOffice } from "./office.ts";
import { OrderFormFields, QuoteSummary, useFormValues } from "./order-form.tsx";
import { Receipt } from "./pieces.tsx";
import { basketRequestBody, computeAdjustments, lookUpEnteredLines, readQuote } from "./quote.ts";
import { Afterwards, moneyAdvice, prepare, readBalanceSentence, recordMovements } from "./review.tsx";

const ways = { ...wayLabels, parts: "partly by card, and partly in cash" };

function PartFields(): JSX.Element | false {
  return (
    useFormValues().paid === "parts" && (
      <>
        <Field label="Amount by card" name="byCard" required />
        <Field label="Payment's id" name="cardReference" required />
        <Field
          label="Amount in cash"
          name="inCash"
          hint="Without the change. Leave it empty if the rest comes later."
        />
      </>
    )
  );
}

/** The card comes first, so that a mistyped amount in cash cannot keep its payment out of the book. */
function partsFromForm(
  { byCard, cardReference = "", inCash }: FormValues,
  decimals: number,
): readonly NewMovement[] {
  const parts: readonly NewMovement[] = [
    {
      method: "provider",
      amountMinor: parseAmountField("amount by card", byCard || "0", decimals),
      reference: cardReference,
    },
    { method: "cash", amountMinor: parseAmountField("amount in cash", inCash || "0", decimals) },
  ];
  return parts.filter(({ amountMinor }) => amountMinor > 0);
}

function CounterFields(): JSX.Element {
  const { takesGoods } = useFormValues();
  const selling = useApiGet<readonly Api["Location"][]>("locations").data?.filter(({ sells }) => sells) ?? [];
  return (
    <>
      <Field label="The buyer takes the goods now" name="takesGoods" type="checkbox" />
      {takesGoods && <LocationField label="Taken from" name="from" among={selling} />}
    </>
  );
}

const handoverAdvice = "The handover may not be saved, so check that under “Fulfillments”.";

/**
 * Records that all units have left. It never rejects, or staff would place the order again. If it fails or never runs,
 * the order stays under “To ship”. Repeating it is harmless, because it names only the units that are still to ship.
 */
async function handOver({ request }: Office, { number, lines }: Order, location?: string): Promise<string> {
  if (!lines.some(({ unfulfilled }) => unfulfilled)) return "";
  return await request("POST", `orders/${number}/fulfillments`, { ...(location && { location }) }).then(
    () => " The goods are handed over.",
    () => ` ${handoverAdvice}`,
  );
}

export function NewOrderDialog(): JSX.Element {
  const office = useOffice();
  const { request, caller, go } = office;
  const review = async (values: FormValues): Promise<PreparedChange> => {
    const { shown, save } = await prepare(office, async () => {
      const lines = await lookUpEnteredLines(request, values);
      const purchase = { lines, adjustments: computeAdjustments(lines, values, caller.decimals) };
      const body = {
        ...basketRequestBody(purchase, values),
        ...paymentFromForm(values),
        ...(values.from && { from: [values.from] }),
      };
      return { path: "orders", body, shown: await readQuote(request, "orders", body) };
    });
    const parts = partsFromForm(values, caller.decimals);
    return {
      summary: [
        <QuoteSummary {...shown} />,
        <p>
          Paid: <strong>{ways[values.paid as keyof typeof ways]}</strong>
        </p>,
        values.takesGoods && <p>The goods leave the stock now, and are not listed under “To ship”.</p>,
        parts.length > 0 ? <Receipt rows={parts.map(movementRow)} /> : <Afterwards balance={shown.balance} />,
      ],
      async run() {
        const data = await save();
        const warning = await recordMovements(office, data, parts);
        const goods = values.takesGoods ? await handOver(office, data, values.from) : "";
        go(`/orders/${data.number}`);
        return `Order #${data.number} is placed.${goods}${warning ? ` ${warning}` : ""} ${await readBalanceSentence(office, data.number)}`;
      },
    };
  };
  return (
    <DialogButton
      label="Create order"
      kind="primary"
      review={review}
      rest={({ paid, takesGoods }) =>
        [paid === "parts" && moneyAdvice, takesGoods && handoverAdvice].filter(Boolean).join(" ") || undefined
      }
    >
      <OrderFormFields label="Items" />
      <Field
        label="Customer"
        name="customer"
        hint="Your shop's id for the buyer. Leave it empty for a guest."
      />
      <Field label="Address" name="address" type="lines" />
      <PaidFields ways={ways} />
      <PartFields />
      <CounterFields />
    </DialogButton>
  );
}
