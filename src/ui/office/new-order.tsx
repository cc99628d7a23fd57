/** The dialog in which staff enter an order by hand. It shows the amounts for review before placing the order. */
import type { JSX } from "preact";
import { type FormValues, paymentFromForm } from "./form-values.ts";
import { DialogButton, Field, LocationField, type PreparedChange } from "./forms.tsx";
import { balanceSentence } from "./money-needs.ts";
import { type Api, type Office, type Order, useApiGet, useOffice } from "./office.ts";
import { PaidFields, sharedPaymentWarning, wayLabels } from "./payment.tsx";
import { PurchaseFields, PurchaseSummary, useFormValues } from "./purchase-form.tsx";
import { computeAdjustments, lookUpEnteredLines, purchaseRequestBody, readQuote } from "./quote.ts";
import { Afterwards, prepare, readBalanceSentence } from "./review.tsx";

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
  const { request, caller, money, go } = office;
  const review = async (values: FormValues): Promise<PreparedChange> => {
    const { shown, save } = await prepare(office, async () => {
      const lines = await lookUpEnteredLines(request, values);
      const purchase = { lines, adjustments: computeAdjustments(lines, values, caller.decimals) };
      const body = {
        ...purchaseRequestBody(purchase, values),
        ...paymentFromForm(values),
        ...(values.from && { from: [values.from] }),
      };
      return { path: "orders", body, shown: await readQuote(request, "orders", body) };
    });
    const sharing = await sharedPaymentWarning(office, values.reference);
    return {
      summary: [
        <PurchaseSummary {...shown} />,
        <p>
          Paid: <strong>{wayLabels[values.paid as keyof typeof wayLabels]}</strong>
        </p>,
        values.takesGoods && <p>The goods leave the stock now, and are not listed under “To ship”.</p>,
        sharing || <Afterwards sentence={balanceSentence({ balance: shown.balance }, money)} />,
      ],
      async run() {
        const data = await save();
        const goods = values.takesGoods ? await handOver(office, data, values.from) : "";
        go(`/orders/${data.number}`);
        return `Order #${data.number} is placed.${goods} ${await readBalanceSentence(office, data.number)}`;
      },
    };
  };
  return (
    <DialogButton
      label="Create order"
      kind="primary"
      review={review}
      rest={({ takesGoods }) => (takesGoods ? handoverAdvice : undefined)}
    >
      <PurchaseFields label="Items" />
      <Field
        label="Customer"
        name="customer"
        hint="Your shop's id for the buyer. Leave it empty for a guest."
      />
      <Field label="Address" name="address" type="lines" />
      <PaidFields />
      <CounterFields />
    </DialogButton>
  );
}
