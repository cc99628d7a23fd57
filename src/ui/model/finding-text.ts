/**
 * Words an import's findings for staff. The market's own `text` is shown, unless it has a time, which only the browser
 * can show in the user's zone, or advice for programmers. Then the finding is worded here, from its code and its facts.
 */
import { type ApiError, localTime, userFacingErrorMessage } from "./error-message.ts";
import type { Finding } from "./file-choices.ts";

type Wording = (facts: Readonly<Record<string, unknown>>, message: string) => string;

/** The forms' wording of `stock-changed` refers to a dialog, which the import screens lack. */
const refusalText = (error: ApiError & { readonly name?: unknown }): string =>
  error.reason === "stock-changed"
    ? `Somebody else has just changed the stock of “${error.name}”. Look at a new preview first.`
    : userFacingErrorMessage(error);

const wordingsByCode: Readonly<Record<string, Wording>> = {
  "market-refusal": (facts, message) => refusalText({ ...facts, message }),
  "repeated-delivery": ({ delivery, addedAt }) =>
    `The same rows were received as “${delivery}”${localTime("on", `${addedAt}`)}. If this is that note again, its units are in stock already. Have they arrived a second time?`,
  "incomplete-check": () =>
    "Items were edited or imported during this preview, so it could not check the market's limits and sales. Choose the file again for those checks.",
};

export function findingText({ code = "", facts = {}, text, problem, warning }: Finding): string {
  const message = text ?? problem ?? warning ?? "";
  return wordingsByCode[code]?.(facts, message) ?? message;
}

export const findingTextWithLine = (finding: Finding): string =>
  (finding.line === undefined ? "" : `Line ${finding.line}: `) + findingText(finding);

/** Words the refusal of an import. The API's message for a refused file has flags and query parameters. */
export function refusedImportText(error: ApiError & { readonly problems?: readonly Finding[] }): string {
  const [first] = error.problems ?? [];
  return first ? `Nothing was imported. ${findingTextWithLine(first)}` : refusalText(error);
}
