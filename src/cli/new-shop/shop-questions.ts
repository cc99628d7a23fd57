/**
 * Collects what `init` must know about a new shop. Each answer comes from a flag, an interactive prompt, or a default.
 */

import { type CardRefunder, cardRefunders } from "../../features/orders/operation.ts";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteForMessage } from "../../lib/command-line/flags.ts";
import { isCurrency } from "../../market/definition/currency.ts";
import { cleanText } from "../../market/definition/definition-fields.ts";
import { newTextProblem, textProblem } from "../../market/values/names.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

export interface ShopChoices {
  readonly name: string;
  readonly currency: string;
  readonly ships: boolean;
  readonly cardRefunds?: CardRefunder | undefined;
}

interface Question {
  readonly flag: keyof FlagsOf<"init">;
  readonly prompt: string;
  readonly defaultAnswer?: string;
  problem(answer: string): string | undefined;
}

/** Shows the prompt, and resolves to the line that the user has typed. */
export type PromptUser = (prompt: string) => Promise<string>;

async function resolveAnswer(
  question: Question,
  flags: FlagsOf<"init">,
  ask: PromptUser | undefined,
): Promise<string> {
  const { flag, prompt, defaultAnswer = "" } = question;
  const given = flags[flag];
  if (given !== undefined || ask === undefined) {
    const answer = cleanText(given ?? defaultAnswer);
    const problem = question.problem(answer);
    if (problem === undefined) return answer;
    throw given === undefined
      ? usageFailure(
          `\`init\` needs --${flag}, because it is not running in a terminal and cannot ask: ${prompt}`,
        )
      : usageFailure(`--${flag} ${quoteForMessage(given)} ${problem}.`);
  }
  for (let errorLine = ""; ;) {
    const typed = await ask(`${errorLine}${prompt} ${defaultAnswer && `[${defaultAnswer}] `}`);
    const answer = cleanText(typed.trim() || defaultAnswer);
    const problem = question.problem(answer);
    if (problem === undefined) return answer;
    errorLine = `${quoteForMessage(answer)} ${problem}.\n`;
  }
}

/**
 * Collects the shop's name, currency, shipping choice and who makes card refunds. Repeats each prompt until its answer
 * is valid. Throws `CommandFailure` for an invalid flag.
 */
export async function collectShopChoices(
  flags: FlagsOf<"init">,
  defaultName: string,
  ask?: PromptUser,
): Promise<ShopChoices> {
  const answer = (question: Question): Promise<string> => resolveAnswer(question, flags, ask);
  const name = await answer({
    flag: "name",
    prompt: "What is the shop's name?",
    defaultAnswer: defaultName,
    problem: (text) => textProblem(text) ?? newTextProblem(text),
  });
  // The currency has no default, because it cannot be changed later.
  const currency = await answer({
    flag: "currency",
    prompt: "In which currency does the shop sell, such as EUR or USD?",
    problem: (text) =>
      isCurrency(text.toUpperCase()) ? undefined : "is not a current ISO 4217 code, such as USD, EUR or JPY",
  });
  const shipping = await answer({
    flag: "shipping",
    prompt: "Are its goods shipped or picked up, unlike tickets and downloads?",
    defaultAnswer: "yes",
    problem: (text) => (/^(y|yes|n|no)$/i.test(text) ? undefined : "is neither yes nor no"),
  });
  // There is no default, because staff who are told to refund beside a program would pay twice.
  const refunder = (text = ""): CardRefunder | undefined =>
    cardRefunders.find((each) => each === text.toLowerCase());
  const refunds = ask
    ? await answer({
        flag: "card-refunds",
        prompt:
          "Who makes card refunds at your payment provider: your staff, or a program? Type staff or program.",
        problem: (text) => (refunder(text) ? undefined : "is neither staff nor program"),
      })
    : flags["card-refunds"];
  return {
    name,
    currency: currency.toUpperCase(),
    ships: /^y/i.test(shipping),
    cardRefunds: refunder(refunds),
  };
}
