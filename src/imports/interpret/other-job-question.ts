/**
 * Asks whether the user has chosen the right job, if a heading, a title above the table or the sheet's name belongs to
 * another one. For example, a file with `Qty received` is probably a delivery, but a count would replace the stock.
 */

import { type Finding, finding } from "../findings/finding.ts";
import { jobRemedy } from "../findings/remedies.ts";
import {
  hasQuantityWord,
  isLineAmountHeading,
  isPriceHeading,
  isUnitPriceHeading,
  namesCount,
  namesDelivery,
  saysCounted,
  saysDelivered,
  saysStock,
} from "./columns/stock-headings.ts";
import {
  type ItemTable,
  isExport,
  isOwnExport,
  quantityColumnIndexes,
  type TableHeader,
} from "./table-header.ts";

const jobWords = {
  edit: { file: "a list of items", action: "edit the items" },
  receive: { file: "a delivery", action: "add its units to the stock" },
  count: { file: "a count of the stock", action: "replace the stock" },
} as const;

type ItemJob = keyof typeof jobWords;
/** For each job, a heading or title that suggests it, if any. */
type JobHints = Readonly<Partial<Record<ItemJob, string | undefined>>>;

/** An invoice has a price and a total for each row, or a quantity and a unit price. A list of the stock may have them too. */
function invoiceHeading(header: TableHeader, currency: string, changesPrices: boolean): string | undefined {
  const { headings, columns } = header;
  const quantityHeading = headings[columns.get("quantity") ?? -1] ?? "";
  if (saysStock(quantityHeading) || isExport(header)) return undefined;
  const price = headings[columns.get("price") ?? -1] ?? "";
  const amount = headings.find(
    (one) => one !== quantityHeading && isLineAmountHeading(one.replace(currency, "")),
  );
  if (amount && headings.some((one) => one !== amount && isPriceHeading(one))) return amount;
  const hasQuantities = columns.has("quantity") || headings.some(hasQuantityWord);
  return changesPrices && hasQuantities && isUnitPriceHeading(price) ? price : undefined;
}

export function otherJobQuestion(
  job: ItemJob,
  { header, sheet }: ItemTable,
  currency: string,
  changesPrices: boolean,
): Finding | undefined {
  const { headings, mapping, titles: above } = header;
  const rivals = mapping.rivals.filter(({ field }) => field === "quantity").map(({ index }) => index);
  const quantities =
    job === "edit" ? headings : [...quantityColumnIndexes(header), ...rivals].map((i) => headings[i] ?? "");
  const isDelivery = job === "receive";
  const byColumns: JobHints = {
    // An invoice's columns do not confirm a delivery, or they would hide the hint of a column such as `Counted`.
    receive:
      quantities.find(saysDelivered) ??
      (isDelivery ? undefined : invoiceHeading(header, currency, changesPrices)),
    count: quantities.find((one) => saysCounted(one) || (isDelivery && (saysStock(one) || isExport(header)))),
    // A count does not read `as exported`, so it cannot tell which quantities were edited.
    edit: job === "count" && !isOwnExport(header) ? headings.find((one) => one === "as exported") : undefined,
  };
  // A heading such as `Count date` also says what kind of file it is.
  const titles = [...above, sheet?.name ?? "", ...(job === "edit" && isExport(header) ? [] : headings)];
  const byTitle: JobHints = { receive: titles.find(namesDelivery), count: titles.find(namesCount) };
  const contrary = [byColumns, byTitle].find((hints) => !hints[job] && Object.values(hints).some(Boolean));
  const suggested = (["receive", "count", "edit"] as const).find((one) => contrary?.[one] !== undefined);
  if (suggested === undefined) return undefined;
  const hint = contrary?.[suggested] ?? "";
  // An exported quantity leaves out the held units, and a count would deduct them again.
  const caution = suggested === "edit" ? " If so, first empty the quantities that you did not count." : "";
  const question = finding.otherJob`The ${header.headings.includes(hint) ? "column" : "title"} ${{ sign: [hint] }} suggests ${jobWords[suggested].file}. Do you want to ${jobWords[job].action} anyway?${caution} To ${jobWords[suggested].action}, use ${jobRemedy(suggested)}.`;
  return question.at(header.line).asking("job", { [job]: `Yes, ${jobWords[job].action}` });
}
