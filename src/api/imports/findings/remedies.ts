/** The remedies that findings offer. Each is a parameter in the API, a flag on the command line and a label on screen. */
import { quoteForShell } from "../../../lib/quote-for-shell.ts";
import type { Phrase, Remedy } from "./finding.ts";

/** Words that differ between the command line and a screen, such as a route and the page that does the same. */
export const byInterface = (message: string, text: string): Phrase => ({
  message,
  text,
  facts: {},
  remedies: [],
});

export function remedy(flag: string, offered: Remedy, lead = ""): Phrase {
  return { ...byInterface(flag, `${lead}“${offered.label}”`), remedies: [offered] };
}

/** A remedy whose flag has the parameter's name. */
const option = (parameter: string, value: string, label: string): Phrase =>
  remedy(`${flagOf(parameter)} ${quoteForShell(value)}`, { parameter, value, label });

export const flagOf = (parameter: string): string => `--${parameter.replace(/[A-Z]/g, "-$&").toLowerCase()}`;

export const commandOf = (job: string): string => `\`bazaar ${job === "edit" ? "import" : job}\``;

const jobLabels = { edit: "Edit items", receive: "Receive a delivery", count: "Count the stock" } as const;
export const useJob = (job: keyof typeof jobLabels): Phrase =>
  remedy(commandOf(job), { parameter: "job", value: job, label: jobLabels[job] });

const similarLabels = { same: "They are the same", new: "They are new", ask: "Ask me" } as const;
export const useSimilar = (mode: keyof typeof similarLabels): Phrase =>
  option("similar", mode, similarLabels[mode]);

export const useDecimal = (mark: "comma" | "point"): Phrase => option("decimal", mark, `Decimal ${mark}`);

export const useNewLocation = (name: string, isAdded: boolean): Phrase =>
  option("newLocation", name, isAdded ? `${name} is another place` : `Count the units at ${name} as well`);

export const useSameLocation = (name: string, existing: string): Phrase =>
  option("sameLocation", `${name}=${existing}`, `${name} is ${existing}`);

export function renameLocation(name: string): Phrase {
  const label = `Read ${name} as another location`;
  const offered = { parameter: "sameLocation", value: `${name}=`, input: "location", label } as const;
  return remedy("--same-location NAME=EXISTING", offered);
}

export function nameLocation(example: string): Phrase {
  const offered = {
    parameter: "location",
    value: "",
    input: "location",
    label: "Choose the location",
  } as const;
  return remedy(`as in --location ${quoteForShell(example)}`, offered, "with ");
}

/** Offers each sheet. `flag` is what the command line shows of them. */
export const chooseSheet = (flag: string, names: readonly string[]): Phrase => ({
  ...byInterface(flag, ""),
  remedies: names.map((value) => ({ parameter: "sheet", value, label: `Read the sheet ${value}` })),
});

/** Offers a remedy that the sentence does not name. */
export const unworded = (offered: Phrase): Phrase => ({ ...offered, message: "", text: "" });

export const nameEncoding = unworded(
  remedy("", { parameter: "encoding", value: "", input: "text", label: "Name the encoding" }),
);

export const forgetRenamings = unworded(
  remedy("", { parameter: "sameLocation", label: "Import without renamed locations" }),
);

export const skipUnknown = remedy("--skip-unknown", {
  parameter: "skipUnknown",
  value: "true",
  label: "Skip unknown items",
});

export const without = (parameter: "sheet" | "location" | "setStock"): Phrase => {
  const what = parameter === "setStock" ? "replacing the stock" : `the chosen ${parameter}`;
  return {
    ...byInterface(flagOf(parameter), what),
    remedies: [{ parameter, label: `Import without ${what}` }],
  };
};

export const saveAsCsvAdvice = "In the spreadsheet, choose Save as, then CSV UTF-8.";
