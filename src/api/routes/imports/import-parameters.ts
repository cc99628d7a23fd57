/** Declares and checks the query parameters of imports. */

import { similarRowModes } from "../../../features/imports/operation.ts";
import { quoteCellText } from "../../../imports/findings/finding.ts";
import type { Answers, Job } from "../../../imports/findings/job.ts";
import {
  columnOptionName,
  itemColumnFields,
  stockFields,
} from "../../../imports/interpret/columns/item-fields.ts";
import {
  type ColumnAnswers,
  type FieldList,
  parseColumnAnswers,
} from "../../../imports/map/column-answers.ts";
import { anyText, newText, oneOfWords, text } from "../../http/schemas/fields.ts";
import { field, Invalid, invalid, type ValuesOf } from "../../http/schemas/reader.ts";
import { type Parameter, parameter, queryBoolean, repeatedParameter } from "../../http/schemas/url.ts";

const pairList = { type: "array", items: { type: "string", pattern: "=" } } as const;

/** The import of parcels has this parameter too. */
export const answerParameter = repeatedParameter(
  "If Bazaar is unsure how to read a file, its reply lists `choices`. Send the file again with the `answer` of one choice, such as `hidden=skip`. You can repeat this parameter.",
  field(pairList, (values) => parseAnswers(values as string[])),
);

function parseAnswers(given: readonly string[]): Answers | Invalid {
  const answers = new Map<string, string>();
  for (const answer of given) {
    const [, id = "", value] = /^([a-z][a-z\d@-]*)=(.+)$/s.exec(answer) ?? [];
    if (value === undefined)
      return invalid(
        `must be one of a question's choices, such as "hidden=skip"; got ${quoteCellText(answer)}`,
      );
    if ((answers.get(id) ?? value) !== value)
      return invalid(`has two values for "${id}", and needs only one`);
    // A repeated answer becomes the latest again, because the market may be back in the state that it was about.
    answers.delete(id);
    answers.set(id, value);
  }
  return answers;
}

/** `name` and `heading` make the example in the parameter's description. */
export const columnParameter = <Field extends string>(
  fields: FieldList<Field>,
  name: Field,
  heading: string,
): Parameter<ColumnAnswers<Field>> =>
  repeatedParameter(
    `Says what a column of the file is, by its heading or its number. \`${name}=${heading}\` reads the ${name} from that column, and \`${name}=4\` from the fourth. \`${name}=\` says that no column has it, and \`ignore=4\` that the fourth is not read. Repeat this parameter for each column.`,
    field(pairList, (values) => {
      const answers = parseColumnAnswers(values as string[], fields);
      return typeof answers === "string" ? new Invalid(() => answers) : answers;
    }),
  );

const textList = field({ type: "array", items: { type: "string" } }, (values) => values as string[]);

export const importOptions = {
  job: parameter(
    "What the file is for: `edit` adds and updates items, `receive` adds the units of a `delivery`, and `count` replaces the stock. `receive` and `count` change nothing but the stock. Default: `receive` if you send `delivery`, and otherwise `edit`.",
    oneOfWords("edit", "receive", "count"),
  ),
  answer: answerParameter,
  dryRun: parameter(
    "If true, nothing is imported. The reply says what would change, and lists every problem.",
    queryBoolean,
  ),
  preview: parameter(
    "The `previewId` of a dry run. If the import would now make other changes, because a colleague has changed a value that it overwrites, it is refused with the finding `outdated-preview`.",
    text,
  ),
  setStock: parameter(
    "If true, the file's quantities replace the stock of existing items, as after counting the shelves.",
    queryBoolean,
  ),
  delivery: parameter(
    "The file is a delivery with this name: its quantities are added to the stock. A second import under the same name adds nothing.",
    newText,
  ),
  skipUnknown: parameter(
    "If true, rows that match no existing item are skipped and listed, instead of being added as new items.",
    queryBoolean,
  ),
  similar: parameter(
    "Bazaar asks before it adds items that no skus tell from your existing ones, because a corrected name would double the stock. `new` answers that they are new. `ask` and `same` do not answer. Default: `ask`.",
    oneOfWords(...similarRowModes),
  ),
  decimal: parameter(
    "Whether the file writes `12,50` or `12.50`. Send this if Bazaar cannot tell from the file.",
    oneOfWords("comma", "point"),
  ),
  column: columnParameter(itemColumnFields, "price", "Regular price"),
  location: parameter("The location for rows that do not name one. Default: `default`.", text),
  newLocation: repeatedParameter(
    "A location of the file that the market lacks, and that the import is to add. A delivery or a count adds no locations.",
    textList,
  ),
  sameLocation: repeatedParameter(
    "Use this if the file has another name for one of your locations. For example, `Warehouse North=north` makes Bazaar read the file's `Warehouse North` as your existing location `north`.",
    textList,
  ),
  sheet: parameter("The sheet to read, if a workbook has several that may have the table.", anyText),
  note: parameter("Your reason for the change. The change feed shows this note.", text),
  encoding: parameter(
    "The file's encoding, such as `windows-1250`, if it is not UTF-8 and has no byte order mark.",
    anyText,
  ),
};

export type ImportOptions = ValuesOf<typeof importOptions>;

/** Returns an error message if the other parameters contradict the job. */
export function jobProblem(options: ImportOptions): string | undefined {
  const { setStock, delivery, column } = options;
  const job = jobOf(options).kind;
  if (setStock && options.job !== undefined)
    return "setStock cannot be combined with job: to replace the stock, use job=count alone";
  if (setStock && delivery !== undefined)
    return "setStock cannot be combined with delivery: a file either adds to the stock or replaces it";
  if (job === "receive" && delivery === undefined)
    return "job=receive needs delivery=NAME, such as the note's number, so that a repetition adds nothing";
  if (job !== "receive" && delivery !== undefined)
    return `delivery cannot be combined with job=${job}: to add the units to the stock, use job=receive`;
  if ((job !== "receive" && job !== "count") || column === undefined) return undefined;
  const [unread] = [...column].flatMap(([name, columns]) =>
    name === "ignore" || stockFields.includes(name) || columns.length === 0 ? [] : name,
  );
  return (
    unread &&
    `column names the ${columnOptionName(unread)}, but a delivery or count changes only stock: leave it out`
  );
}

export function jobOf({ job, delivery, setStock, answer = new Map() }: ImportOptions): Job {
  const impliedKind = delivery !== undefined ? "receive" : setStock ? "edit-and-set-stock" : "edit";
  return { kind: job ?? impliedKind, answers: answer };
}
