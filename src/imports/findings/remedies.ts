/**
 * Builds remedies. Each is a change to the request: a query parameter in the API, a flag on the command line, and a
 * labelled control in the browser. A builder returns a `Phrase`, which is inserted into a finding's sentence.
 */

import { quoteForShell } from "../../lib/quote-for-shell.ts";
import type { Phrase, Remedy } from "./finding.ts";

/** Builds a phrase that the command line and the browser word differently. The API's reply has both wordings. */
export const byInterface = (onCommandLine: string, inBrowser: string): Phrase => ({
  message: onCommandLine,
  text: inBrowser,
  facts: {},
  remedies: [],
});

/** Offers a remedy. `onCommandLine` is usually a flag. The browser shows `labelPrefix` and the quoted label. */
export function remedy(onCommandLine: string, offered: Remedy, labelPrefix = ""): Phrase {
  return { ...byInterface(onCommandLine, `${labelPrefix}“${offered.label}”`), remedies: [offered] };
}

/** Quotes a heading or a name that the user copies into a command. A shell expands `$`, `!` and "`" in double quotes. */
export const quoteArgument = (text: string): string =>
  /[$!`]/.test(text) ? quoteForShell(text) : JSON.stringify(text);

/** Builds a remedy that sets `parameter` to `value`. The command line shows it as a flag, such as `--similar new`. */
const flagRemedy = (parameter: string, value: string, label: string): Phrase =>
  remedy(`${flagOf(parameter)} ${quoteForShell(value)}`, { parameter, value, label });

/** Converts a parameter's name to its flag: `newLocation` becomes `--new-location`. */
const flagOf = (parameter: string): string => `--${parameter.replace(/[A-Z]/g, "-$&").toLowerCase()}`;

export const jobLabels = {
  edit: "Edit items",
  receive: "Receive a delivery",
  count: "Count the stock",
} as const;
export function jobRemedy(job: keyof typeof jobLabels): Phrase {
  const command = `\`bazaar ${{ edit: "import", receive: "receive --delivery NAME", count: "count" }[job]}\``;
  return remedy(command, { parameter: "job", value: job, label: jobLabels[job] });
}

export const newItemsRemedy = flagRemedy("similar", "new", "They are new");

export const decimalRemedy = (mark: "comma" | "point"): Phrase =>
  flagRemedy("decimal", mark, `Decimal ${mark}`);

export const newLocationRemedy = (name: string): Phrase =>
  flagRemedy("newLocation", name, `Add the location ${name}`);

/** Offers to read the file's location `name` as one of the market's, which the user picks. */
export function askForSameLocation(name: string): Phrase {
  const label = `Read ${name} as another location`;
  const offered = { parameter: "sameLocation", value: `${name}=`, input: "location", label } as const;
  return remedy("--same-location NAME=EXISTING", offered);
}

/** Lets the user pick a location for the rows that name none. It completes "Say where you counted, …". */
export function askForLocation(example?: string): Phrase {
  const label = "Choose the location";
  const offered = { parameter: "location", value: "", input: "location", label } as const;
  const flag = example === undefined ? "with --location NAME" : `as in --location ${quoteForShell(example)}`;
  return remedy(flag, offered, "with ");
}

/** Offers each of a workbook's sheets. Only the command line gets words, such as `, as in --sheet "Items"`. */
export const chooseSheet = (onCommandLine: string, names: readonly string[]): Phrase => ({
  ...byInterface(onCommandLine, ""),
  remedies: names.map((value) => ({ parameter: "sheet", value, label: `Read the sheet ${value}` })),
});

/** Removes a phrase's words, so that a finding offers its remedies without naming them in the sentence. */
export const unworded = (words: Phrase): Phrase => ({ ...words, message: "", text: "" });

export const askForEncoding = remedy("--encoding NAME", {
  parameter: "encoding",
  value: "",
  input: "text",
  label: "Name the encoding",
});

export const skipUnknown = remedy("--skip-unknown", {
  parameter: "skipUnknown",
  value: "true",
  label: "Skip unknown items",
});

const parameterWords = {
  sheet: "the chosen sheet",
  location: "the chosen location",
  sameLocation: "renamed locations",
  setStock: "replacing the stock",
} as const;

/** Offers to repeat the import without this parameter. */
export const without = (parameter: keyof typeof parameterWords): Phrase => {
  const what = parameterWords[parameter];
  const remedies = [{ parameter, label: `Import without ${what}` }];
  return { ...byInterface(flagOf(parameter), what), remedies };
};

export const saveAsCsvAdvice = "In the spreadsheet, choose Save as, then CSV UTF-8.";
