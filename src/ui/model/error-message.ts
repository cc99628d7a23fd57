/**
 * Words the API's errors for people in a browser. If the API's own message advises what only a programmer can do, the
 * error is worded here from its reason and its facts, in the terms of the forms.
 */
import { countWithNoun } from "../../protocol/process-events.ts";
import { termLabels } from "./term-labels.ts";

export interface ApiError {
  /** The HTTP status. */
  readonly code?: number;
  readonly reason?: string;
  readonly message: string;
  readonly plainMessage?: string;
}

/** The facts that the wordings use. Each reason has only some. */
type Facts = Partial<
  Record<
    "name" | "location" | "why" | "by" | "availableFrom" | "availableUntil" | "field" | "delivery",
    string
  > &
    Record<
      "order" | "requested" | "available" | "held" | "committed" | "minimum" | "maximum" | "units",
      number
    >
>;
type Money = (minor: number) => string;

const unknownOutcomeMessage = "It is not known whether this was done. Try again: it will not be done twice.";
export const apiKeyRefusedMessage =
  "The market does not accept this key. Check that it is complete, and was not revoked.";
const busyMessage = "The market does not answer at the moment. Try again in a few seconds.";

/** Says how to write off units that a count has found missing. Other shortages need no wording of their own. */
function missingUnitsText(facts: Facts): string | undefined {
  const { name, location, requested = 0, available = 0, held = 0, committed } = facts;
  if (committed === undefined) return undefined;
  const choice = location === undefined ? "write them off" : `they are missing at ${location}`;
  return [
    `The stock of “${name}”${location === undefined ? "" : ` at ${location}`} cannot fall by ${requested}: it has ${countWithNoun(available, "unit")} free.`,
    held > 0 &&
      `It has ${countWithNoun(held, "unit")} in holds: release these with “Write the units off”. To write off only some, pause offers to waiting lists, release the holds, and count again.`,
    committed > 0 &&
      `It has ${countWithNoun(committed, "unit")} committed to orders: record the parcels that have left, or return ${Math.min(committed, requested - available)} of the unshipped units, or just enough bundles that contain them, with the choice “no: ${choice}”.`,
  ]
    .filter(Boolean)
    .join(" ");
}

const fieldLabels: Readonly<Record<string, string>> = {
  refundMinor: "The refund",
  priceMinor: "The price",
  quantity: "The number of units",
  units: "The number of units",
  delta: "The number of units",
  onHand: "The number of units",
  ...Object.fromEntries(Object.entries(termLabels).map(([name, { label }]) => [name, `“${label}”`])),
};

const editedFieldLabels: Readonly<Record<string, string>> = {
  ...fieldLabels,
  uses: "The list of used items",
  options: "The list of options",
  opensAt: "The opening time",
  kind: "The kind of access",
  hideSalesFigures: "The choice to hide sales figures",
  url: "The address",
};

/** `fields` are the API's names of the edited fields that a colleague has changed too. */
export const overwriteMessage = (fields: readonly string[]): string =>
  `${fields.map((name) => `${editedFieldLabels[name] ?? `The ${name}`} has changed since you opened this dialog.`).join(" ")} Nothing was saved. Close the dialog to see what it is now.`;

/** Words a number that is out of its range. `field` is a path such as `lines[0].quantity`. */
function rangeText({ field, minimum = 0, maximum = 0 }: Facts, money: Money | undefined): string | undefined {
  const name = field?.split(".").at(-1);
  const isAmount = name?.endsWith("Minor");
  const format = isAmount ? money : (limit: number) => limit.toLocaleString("en");
  if (name === undefined || format === undefined) return undefined;
  const label = fieldLabels[name] ?? (isAmount ? "An amount" : "A number");
  const range =
    maximum === Number.MAX_SAFE_INTEGER
      ? `at least ${format(minimum)}`
      : `from ${format(minimum)} to ${format(maximum)}`;
  return `${label} must be ${isAmount ? "" : "a whole number, "}${range}.`;
}

export const localTime = (word: string, time: string | undefined): string =>
  time === undefined ? "" : ` ${word} ${new Date(time).toLocaleString()}`;

const wordingsByReason: Readonly<
  Record<string, string | ((facts: Facts, money?: Money) => string | undefined)>
> = {
  malformed: rangeText,
  "period-reversed": "The sale would end before it begins. Correct one of its two times.",
  "field-required": ({ field }) =>
    field === "location"
      ? "These goods were shipped from several locations. Under “Restock”, choose where the returned units are now."
      : undefined,
  "order-erased":
    "This order's customer was erased, so it can store no payment's id. Take the money in cash or by bank transfer, or settle by hand.",
  unavailable: `${busyMessage} If Bazaar is being upgraded, try again once that is finished.`,
  "too-many-requests": busyMessage,
  "outcome-unknown": unknownOutcomeMessage,
  internal: unknownOutcomeMessage,
  "import-unknown":
    "It is not known whether the file was imported. Choose it again: the preview shows what is still to do.",
  "import-in-progress": "Another import is running. Nothing was changed; try again in a few seconds.",
  "delivery-name-taken": ({ delivery, units = 0 }) =>
    `The delivery “${delivery}” has already added ${countWithNoun(units, "unit")}, and this file has other items, quantities or locations. If these goods arrived separately, give them another name. If the file corrects that delivery, change the stock only by the difference: another name would add all its units again.`,
  "uses-nested": ({ name }) =>
    `“${name}” cannot both use other items and be used by one, because bundles cannot be nested. List the items that hold the stock instead.`,
  "uses-repeated": ({ name }) =>
    `“${name}” is twice among the used items. List it once, with the sum of its units.`,
  unauthorized: apiKeyRefusedMessage,
  "invalid-token": apiKeyRefusedMessage,
  "difference-changed": "The amounts have changed meanwhile, so nothing was exchanged. Review them again.",
  "purchase-changed":
    "This order's money has changed meanwhile, so this was not saved. Close the dialog, and check its figures.",
  "hold-changed":
    "The hold has changed since you opened this dialog. Nothing was saved. Close the dialog to see what it is now.",
  "stock-changed": "The stock has changed since you opened this dialog. Close it, and count again.",
  "insufficient-stock": missingUnitsText,
  "not-on-sale": ({ name, availableFrom, availableUntil }) =>
    `“${name}” is not on sale now. Its sale is${localTime("from", availableFrom)}${localTime("until", availableUntil)}.`,
  "already-cancelled": ({ order }) =>
    `Order ${order} was cancelled before, so nothing of it is to be shipped or returned.`,
  "write-off-too-large": ({ location, requested, available = 0 }) =>
    `${location} has ${countWithNoun(available, "unit")} on hand, so ${requested} cannot be missing there.`,
  "not-at-location": ({ name, location, requested, available }) =>
    `The parcel takes ${requested} of “${name}” from ${location}, which has only ${available} on hand. If the units did lie there, count that shelf first.`,
  "parts-required": "Many older orders wait for the same shelf. Choose a location under “Shipped from”.",
  "parts-mismatch": "The units that this parcel takes have changed. Load the page again.",
  "fulfillment-returned":
    "Returned units count against this fulfillment, so it cannot be undone. If they left in a parcel that is not recorded yet, record that one first, and try again. Otherwise record a return for the remaining units, with the “Restock” location that has them, and “Refund amount” 0 if the buyer still gets them.",
  "item-protected": ({ name, why, by }) =>
    ({
      "leaves-sale": `This edit would take “${name}” out of the running sale “${by}”, so that it could be bought without a ticket. End the sale first.`,
      "loses-terms": `“${name}” would escape the limits or other terms of the product “${by}”. Remove those first.`,
      sold: `“${name}” has earlier sales, which the stock of “${by}” does not count. If those buyers need “${by}” too, lower its stock first. Then link the item under “Edit” on its page, and tick the box that appears.`,
    })[why ?? ""],
  "not-admitted": "These items are in a sale with a queue. Only an admin can sell ahead of it.",
  "already-waiting": ({ name }) => `This customer waits for “${name}” already, or has its units in a hold.`,
  "location-not-found": ({ location }) => `There is no location “${location}”.`,
  "sale-not-found": "There is no such sale.",
  "key-not-found": "There is no such key.",
  "webhook-not-found": "There is no such webhook.",
};

/** With `money`, the message can name amounts in the shop's currency. */
export function userFacingErrorMessage(error: ApiError, money?: Money): string {
  const wording = wordingsByReason[error.reason ?? ""];
  const worded = typeof wording === "function" ? wording(error as Facts, money) : wording;
  return worded ?? error.plainMessage ?? error.message;
}
