/**
 * A finding is a problem, question or warning that an import reports about an uploaded file. Besides its sentence, it
 * has a code, facts (the values that the sentence mentions) and remedies (changes to the request that resolve it), so
 * that no program needs to parse the sentence. A finding is written as a tagged template:
 *
 *     finding.unknownItem`There is no item ${{ sku }}. Say ${skipUnknown}.`
 *
 * The object `{ sku }` is quoted in the sentence, and recorded as a fact. The remedy `skipUnknown` appears as a flag on
 * the command line, and as the label of a control in the browser.
 */
import { type FindingCode, findingCodes } from "./finding-codes.ts";
import { importLimits } from "./limits.ts";

/** A change to the request that resolves a finding, such as adding `column=sku=Code`. */
export interface Remedy {
  /** Describes the remedy to a person. */
  readonly label: string;
  /** The query parameter to change before the file is sent again. */
  readonly parameter: string;
  /** The parameter's new value. If absent, the parameter is left out. */
  readonly value?: string;
  /** Set if a person must choose or type the end of `value`, such as the heading after `sku=`. */
  readonly input?: "heading" | "location" | "text";
}

type Facts = Readonly<Record<string, string | number | readonly string[] | undefined>>;

/** Some words of a finding, with the facts and remedies that they mention. */
export interface Phrase {
  /** The words for the command line, where a remedy is a flag. */
  readonly message: string;
  /** The words for the browser, where a remedy is the label of a control. */
  readonly text: string;
  readonly facts: Readonly<Record<string, unknown>>;
  readonly remedies: readonly Remedy[];
}

type TemplatePart = string | number | undefined | Phrase | Facts;

const isPhrase = (part: Phrase | Facts): part is Phrase => "remedies" in part;

const formatFact = (fact: Facts[string] = ""): string =>
  typeof fact === "object" ? quoteList(fact) : typeof fact === "string" ? quoteCellText(fact) : `${fact}`;

/** A fact may be a cell of any length. This many UTF-16 units hold the longest name of an item. */
const factLengthMax = 256;

function boundFact(fact: Facts[string]): Facts[string] {
  const cut = (text: string): string => text.slice(0, factLengthMax).toWellFormed();
  if (typeof fact === "object") return fact.slice(0, importLimits.listLengthMax).map(cut);
  return typeof fact === "string" ? cut(fact) : fact;
}

function renderPart(part: NonNullable<TemplatePart>): Partial<Phrase> {
  if (typeof part !== "object") return { message: `${part}` };
  if (isPhrase(part)) return part;
  const facts = Object.fromEntries(Object.entries(part).map(([name, fact]) => [name, boundFact(fact)]));
  return { message: Object.values(part).map(formatFact).join(), facts };
}

/** The template tag for a part of a finding's sentence. It collects the facts and remedies of the inserted values. */
export function phrase(literals: TemplateStringsArray, ...parts: readonly TemplatePart[]): Phrase {
  const [start = ""] = literals;
  const whole = { message: start, text: start, facts: {}, remedies: [] as Remedy[] };
  for (const [i, part = ""] of parts.entries()) {
    const { message, text = message, facts, remedies = [] } = renderPart(part);
    whole.message += `${message}${literals[i + 1]}`;
    whole.text += `${text}${literals[i + 1]}`;
    Object.assign(whole.facts, facts);
    whole.remedies.push(...remedies);
  }
  return whole;
}

/** One possible `ID=VALUE` to answer a question with. `units` is the number of units that Bazaar would then read. */
export interface Choice {
  readonly answer: string;
  readonly label: string;
  readonly units?: number;
}

export type ChoiceLabels<Value extends string = string> = Readonly<
  Record<Value, string | Omit<Choice, "answer">>
>;

interface Details {
  /** The line number, from 1 as in editors and spreadsheets. Absent if the finding concerns the whole file. */
  readonly line?: number | undefined;
  /** The file's headings, if choosing other columns may resolve the finding. */
  readonly headings?: readonly string[];
  readonly choices?: readonly Choice[];
}

export class Finding {
  readonly code: FindingCode;
  readonly words: Phrase;
  readonly details: Details;

  constructor(code: FindingCode, words: Phrase, details: Details = {}) {
    this.code = code;
    this.words = words;
    this.details = details;
  }

  with(details: Details): Finding {
    return new Finding(this.code, this.words, { ...this.details, ...details });
  }

  at(line: number | undefined): Finding {
    return this.with({ line });
  }

  /** Turns the finding into the question `id`. `labels` describes each possible answer to a person. */
  asking(id: string, labels: ChoiceLabels): Finding {
    const choices = Object.entries(labels).map(([value, label]) => ({
      answer: `${id}=${value}`,
      ...(typeof label === "string" ? { label } : label),
    }));
    return choices.length > 0 ? this.with({ choices }) : this;
  }

  /** Attaches the headings from which the user may choose a column: the first 200 that have 1 to 100 characters. */
  withHeadingsToChoose(headings: readonly string[]): Finding {
    const usable = headings.filter(({ length }) => length > 0 && length <= 100);
    return this.with({ headings: usable.slice(0, 200) });
  }
}

type FindingTag = (literals: TemplateStringsArray, ...parts: readonly TemplatePart[]) => Finding;

type CamelCase<Code> = Code extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<CamelCase<Rest>>}`
  : Code;

/** The template tag of each code. `finding.unknownItem` makes a finding with the code `unknown-item`. */
export const finding = Object.fromEntries(
  (Object.keys(findingCodes) as FindingCode[]).map((code): [string, FindingTag] => [
    code.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase()),
    (literals, ...parts) => new Finding(code, phrase(literals, ...parts)),
  ]),
) as { readonly [Code in FindingCode as CamelCase<Code>]: FindingTag };

/** Quotes a text, shortened to at most 60 characters. */
export const quoteCellText = (text: string): string =>
  JSON.stringify(text.length > 60 ? `${text.slice(0, 59)}…` : text);

/** Quotes the first 100 characters of each non-empty text, and joins the results with commas. */
export function quoteList(texts: readonly string[]): string {
  const shown = texts.filter((text) => text !== "").map((one) => JSON.stringify(one.slice(0, 100)));
  const { listLengthMax } = importLimits;
  return shown.slice(0, listLengthMax).join(", ") + (shown.length > listLengthMax ? ", …" : "");
}
