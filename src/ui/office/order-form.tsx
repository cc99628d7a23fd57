/** The form fields and the price summary that the dialogs for manual orders and for exchanges share. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { present } from "../../lib/assert.ts";
import { formatInteger } from "../shared/format.ts";
import { useAsyncData } from "../shared/market-data.ts";
import { addDays, today } from "./days.ts";
import { commonTaxes, goodsOf } from "./exchange-quote.ts";
import { type FormValues, pickedFromForm, readFormValues } from "./form-values.ts";
import { Field } from "./forms.tsx";
import { PickedItems } from "./item-picker.tsx";
import { type Api, useOffice } from "./office.ts";
import { Receipt } from "./pieces.tsx";
import { listPrice, type Quote, type QuotedLine, type TaxChoice, taxesFromForm } from "./quote.ts";
import { orderReceipt, type ReceiptRow, taxLabel } from "./receipt.ts";
import { taxesInUse } from "./tax-rates.ts";

type Taxes = readonly TaxChoice[];

/** The current values of the open dialog's form, including those of fields that a proposal has filled in. */
export function useFormValues(): FormValues {
  const [values, setValues] = useState("{}");
  useLayoutEffect(() => {
    const form = present(document.querySelector<HTMLFormElement>("dialog form"), "the dialog's form");
    const read = (): void => setValues(JSON.stringify(readFormValues(form)));
    new MutationObserver(read).observe(form, { childList: true, subtree: true });
    form.addEventListener("input", read);
  }, []);
  return JSON.parse(values);
}

/** The taxes of the last year's orders. Undefined while loading, and if the key may not read reports. */
function useTaxesInUse(): Taxes | undefined {
  const { request, may } = useOffice();
  return useAsyncData("taxes", async () => {
    const path = `reports/sales?from=${addDays(today(), -365)}`;
    const report = may("read") ? (await request<Api["SalesReport"]>("GET", path)).data : undefined;
    return report?.total.taxes && taxesInUse(report);
  }).data;
}

/** An amount holds for one line at one price and discount, so only the name can be taken over. */
const withoutAmount = (tax: TaxChoice): TaxChoice => (tax.rate.endsWith("%") ? tax : { ...tax, rate: "" });

function taxText({ label = "Tax", included, rate }: TaxChoice): string {
  const namesRate = label.replace(" %", "%").endsWith(` ${rate}`);
  return taxLabel({ label: namesRate ? label : `${label} (${rate || "rate unknown"})`, included });
}

const taxesText = (taxes: Taxes): string => taxes.map(taxText).join(" + ") || "No tax";

/** The taxes of one line or the shipping. The list fills in fields, which show if the user has to or wants to type. */
function TaxField(props: {
  name: string;
  of: number | "shipping";
  proposed: Taxes | undefined;
  known: readonly Taxes[];
}): JSX.Element {
  const { name, of, proposed, known } = props;
  const [picked, setPicked] = useState<{ taxes: Taxes | undefined; typedRows?: number }>();
  const { taxes, typedRows = 0 } = picked ?? { taxes: proposed };
  const choices = new Map([...known, [], taxes ?? []].map((each) => [taxesText(each), each]));
  const rows = Math.max(typedRows, taxes?.length ?? 0);
  const toType = { taxes: taxes?.map(withoutAmount), typedRows: rows || 1 };
  const choose = (text: string): void => setPicked(choices.has(text) ? { taxes: choices.get(text) } : toType);
  return (
    <div class="tax">
      <select
        required
        aria-label={`Tax on ${name}`}
        value={typedRows ? "Type a tax …" : taxes ? taxesText(taxes) : ""}
        onInput={({ currentTarget }) => choose(currentTarget.value)}
      >
        <option value="" disabled>
          Choose the tax …
        </option>
        {[...choices.keys(), "Type a tax …"].map((text) => (
          <option key={text} value={text}>
            {text}
          </option>
        ))}
      </select>
      {!typedRows && rows > 1 && <small>{taxesText(taxes ?? [])}</small>}
      <fieldset
        key={JSON.stringify(taxes)}
        aria-label={`Taxes of ${name}`}
        hidden={!typedRows && !taxes?.some(({ rate }) => !rate)}
      >
        {Array.from({ length: rows }, (_, row) => (
          <div key={row} class="fields">
            <Field label="Tax name" name={`label-${of}-${row}`} value={taxes?.[row]?.label} />
            <Field
              label="Rate, such as 19%, or amount"
              name={`rate-${of}-${row}`}
              value={taxes?.[row]?.rate}
              required={row === 0}
              hint={row > 0 ? "Each rate taxes the whole price. For a bundle's parts, type amounts." : ""}
            />
            <Field
              label="Included in the price"
              name={`included-${of}-${row}`}
              type="checkbox"
              value={taxes?.[row]?.included ? "on" : ""}
            />
          </div>
        ))}
        <button type="button" onClick={() => setPicked({ taxes, typedRows: rows + 1 })}>
          Add another tax
        </button>
      </fieldset>
    </div>
  );
}

/** In an exchange, `recorded` has the old order's `recordedTaxes`, and `propose` the taxes of each new line. */
export function OrderFormFields(props: {
  readonly label: string;
  readonly recorded?: readonly (Taxes | undefined)[];
  propose?(line: QuotedLine, lines: readonly QuotedLine[], hasOneTax: boolean): Taxes | undefined;
}): JSX.Element {
  const { label, recorded = [], propose } = props;
  const values = useFormValues();
  const items = useRef(new Map<string, Api["Item"]>()).current;
  const inUse = useTaxesInUse();
  const lines = pickedFromForm(values.items).flatMap(({ name, units }) => {
    const item = items.get(name);
    return item ? { ...item, quantity: units, taxes: taxesFromForm(values, item.id).map(withoutAmount) } : [];
  });
  const chosen = lines.map(({ taxes }) => taxes);
  const known = [...(inUse ?? []).map((tax) => [tax]), ...recorded, ...chosen].filter((taxes) => !!taxes);
  const hasOneTax = inUse !== undefined && inUse.length <= 1;
  const proposeFor = (id: number): Taxes | undefined => {
    const line = lines.find((each) => each.id === id);
    if (line && propose) return propose(line, lines, hasOneTax);
    const first = line && lines.find((each) => goodsOf(each) === goodsOf(line));
    if (first !== line && first?.taxes.length) return first.taxes;
    return line && hasOneTax ? inUse : undefined;
  };
  const ofShipping = recorded.at(-1) ?? commonTaxes(chosen);
  return (
    <>
      <PickedItems label={label} name="items">
        {({ name }, item) =>
          item &&
          items.set(name, item) && (
            <TaxField name={name} of={item.id} proposed={proposeFor(item.id)} known={known} />
          )
        }
      </PickedItems>
      <Field label="Shipping amount" name="shipping" />
      {/[1-9]/.test(values.shipping ?? "") && (
        <TaxField name="the shipping" of="shipping" proposed={ofShipping} known={known} />
      )}
      <Field label="Discount amount" name="discount" hint="Or a percentage, such as 10%" />
    </>
  );
}

/** A purchase's receipt, with a row for each line. `ending` has further rows for the bottom. */
export function QuoteSummary({ exchange, ...quote }: Quote): JSX.Element {
  const { lines, adjustments = [] } = quote;
  const [, ...charges] = orderReceipt(quote);
  const ending: readonly ReceiptRow[] = exchange
    ? [
        ["Credit for the returned units", 0 - exchange.creditMinor],
        ["Difference", exchange.differenceMinor, "total"],
      ]
    : [];
  const rows: readonly ReceiptRow[] = [
    ...lines.map((line): ReceiptRow => [`${formatInteger(line.quantity)} × ${line.name}`, listPrice(line)]),
    ...(adjustments.some(({ kind }) => kind === "tax") ? [] : [["No tax is recorded", 0] as const]),
    ...charges,
  ];
  return <Receipt rows={[...rows, ...ending]} />;
}
