/** Rewrites API error messages for display in the browser, and removes advice that only a programmer could follow. */

import { termsWith } from "../../market/items/term-declarations.ts";
import { type ImportJob, importJobLabels } from "./import-questions.ts";
import { termLabels } from "./term-labels.ts";
export interface ApiError {
  /** The HTTP status. */
  readonly code?: number;
  readonly reason?: string;
  readonly message: string;
}

const unknownOutcomeMessage = "It is not known whether this was done. Try again: it will not be done twice.";
export const apiKeyRefusedMessage =
  "The market does not accept this key. Check that it is complete, and was not revoked.";
const busyMessage = "The market does not answer at the moment. Try again in a few seconds.";

const messagesByReason: Readonly<Record<string, string>> = {
  unavailable: `${busyMessage} If Bazaar is being upgraded, try again once that is finished.`,
  "too-many-requests": busyMessage,
  "outcome-unknown": unknownOutcomeMessage,
  internal: unknownOutcomeMessage,
  "import-unknown":
    "It is not known whether the file was imported. Choose it again: the preview shows what is still to do.",
  unauthorized: apiKeyRefusedMessage,
  "invalid-token": apiKeyRefusedMessage,
  "difference-changed": "The amounts have changed meanwhile, so nothing was exchanged. Review them again.",
  "purchase-changed":
    "This purchase has had a refund, an exchange, a correction or a payout meanwhile, so this was not saved. Close the dialog, and check its figures.",
  "stock-changed": "The stock has changed since you opened this dialog. Close it, and count again.",
};

/** Matches text that names a route, a parameter, a header, a flag or a command. */
const technicalAdvicePattern = /`|[?&]\w+=|\b(GET|POST|PATCH|DELETE) \/|Idempotency-Key|(^|\s)--[a-z]/;

const formLabelsByField: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    termsWith("kind", "count", "time", "text").map((name) => [name, `“${termLabels[name].label}”`]),
  ),
  priceMinor: "the price",
  opensAt: "“Opens at”",
};

/** Replaces API field names in a message with the form's labels, and UTC timestamps with local times. */
const withFormLabels = (message: string): string =>
  message
    .replace("say --similar same", "choose “are the same item” above")
    .replace("say --similar new", "choose “are new items” above")
    .replace("say --skip-unknown", "choose “skip them” above")
    .replace(/([Uu])se `bazaar (import|receive|count)`/g, (_, initial: string, command: string) => {
      const label = importJobLabels[command === "import" ? "edit" : (command as ImportJob)];
      return `${initial === "U" ? "Choose" : "choose"} “${label}” above`;
    })
    .replace('say so with --column location="".', "choose “not read” for that column above.")
    .replace(/say --new-location .*/, "say above which location it is.")
    .replace(/, as in --location default.*/, " under “Units without a location lie at” above.")
    .replace(/"restock": false and "missingAt": "(.*?)"\./, "the choice “no: they are missing at $1”.")
    .replace('units with "restock": false', "units with the choice “no: write them off”")
    .replace('"restock": false', "“Write the units off”")
    .replace(/"location" (that has them, and) "refundMinor":/, "“Restock” location $1 “Refund amount”")
    .replace(/\b[a-z]+[A-Z][A-Za-z]+\b/g, (name) => formLabelsByField[name] ?? name)
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) => new Date(time).toLocaleString());

export function userFacingErrorMessage({ reason = "", message }: ApiError): string {
  const [first = "", ...others] = withFormLabels(message).split(/(?<=[.?]) (?=[A-Z`])/);
  return (
    messagesByReason[reason] ??
    [first, ...others.filter((sentence) => !technicalAdvicePattern.test(sentence))].join(" ")
  );
}
