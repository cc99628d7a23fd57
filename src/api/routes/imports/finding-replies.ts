/**
 * Converts an import's findings to the JSON of HTTP replies, and declares the schemas of that JSON. A *finding* is
 * something to report about the file: a *problem* if it stops the import, and otherwise a *warning*. Its JSON has a
 * sentence for the command line, a `text` for screens, a code, facts, and *remedies*: the changes to the request that
 * may settle it. A *question* is a problem with `choices` for the user to answer.
 */

import { type Finding, finding, type Phrase, phrase } from "../../../imports/findings/finding.ts";
import { commandOf, flagOf } from "../../../imports/findings/remedies.ts";
import { present } from "../../../lib/assert.ts";
import {
  type ErrorKind,
  type Problem as HttpError,
  problem as httpError,
} from "../../http/request/problem.ts";
import { describe } from "../../http/schemas/reader.ts";
import {
  array,
  integer,
  namedSchema,
  rawJsonSchema,
  reply,
  string,
  stringEnum,
} from "../../http/schemas/replies.ts";

const remedySchema = namedSchema(
  "Remedy",
  reply(
    {
      label: describe("A description of the remedy, to show to a person.", string),
      parameter: describe("The query parameter to change before you send the file again.", string),
    },
    {
      value: describe("The parameter's value. If absent, send the file without the parameter.", string),
      input: describe(
        "What a person must choose or type. Append it to `value`.",
        stringEnum("heading", "location", "text"),
      ),
      units: describe("The total number of units that Bazaar would then read from the file.", integer),
    },
  ),
);

/** Schemas list these among their optional fields, because clients also read replies of versions that lack them. */
export const findingFields = {
  code: describe("What was found. docs/reference/findings.md lists the codes.", string),
  // Where the command line's sentence names a flag such as `--skip-unknown`, `text` says “Skip unknown items”.
  text: describe(
    "The finding in sentences for a screen: it names each remedy by its label, and no flag.",
    string,
  ),
  facts: rawJsonSchema({
    description: "The values that the sentences mention, by name.",
    type: "object",
    additionalProperties: true,
  }),
  remedies: describe("The changes to the request that may settle the finding.", array(remedySchema)),
};

const choices = describe(
  "The possible answers, if Bazaar needs you to say how to read the file. Send the file again, with your choice in the query parameter `answer`.",
  array(
    reply(
      {
        answer: describe(
          "To pick this choice, import the file again with this value in the query parameter `answer`.",
          string,
        ),
        label: describe("A description of the choice, to show to a person.", string),
      },
      {
        units: describe(
          "The total number of units that Bazaar would read from the file if you gave this answer. For example, if Bazaar asks which of two columns has the quantities, each choice shows the sum of its column.",
          integer,
        ),
      },
    ),
  ),
);

const headingsField = describe(
  "The file's headings, if another choice of columns may fix the problem.",
  array(string),
);

const problemSchema = reply(
  { problem: string },
  { line: integer, headings: headingsField, choices, ...findingFields },
);

export const fileProblemSchema = namedSchema("FileProblem", problemSchema);

export const fileWarningSchema = namedSchema(
  "FileWarning",
  reply({ warning: string }, { line: integer, ...findingFields }),
);

export const fileRefusedError: ErrorKind = {
  reason: "file-refused",
  status: 422,
  meaning: "The file cannot be imported. `problems` says why.",
  facts: { problemCount: integer, problems: array(problemSchema) },
};

/**
 * Wraps the market's refusal of an import in a finding. The finding keeps the refusal's reason and simple facts, so
 * that the back office can word it as it does in its forms.
 */
export function marketRefusalFinding({ reason, message, facts = {} }: HttpError): Finding {
  const values = Object.entries(facts).flatMap(([name, value]) =>
    typeof value === "object" ? [] : [[name, value] as const],
  );
  const sentence = phrase`${message}`;
  const sentenceWithFacts: Phrase = { ...sentence, facts: { ...Object.fromEntries(values), reason } };
  return finding.marketRefusal`${sentenceWithFacts}`;
}

/** Builds the `findingFields`. A choice is listed as a remedy too, because it changes the parameter `answer`. */
function structuredFields({ code, details, words: { text, facts, remedies } }: Finding): object {
  const answers = details.choices?.map(({ answer, ...shown }) => ({
    parameter: "answer",
    value: answer,
    ...shown,
  }));
  return { code, text, facts, remedies: [...(answers ?? []), ...remedies] };
}

/**
 * Converts a finding that stops the import. A finding's `words` have two wordings: `message` for the command line,
 * which becomes the JSON field `problem`, and `text` for screens.
 */
export function findingToProblemJson(found: Finding): object {
  const { line, headings, choices } = found.details;
  return { line, problem: found.words.message, headings, choices, ...structuredFields(found) };
}

export function findingToWarningJson(found: Finding): object {
  return { line: found.details.line, warning: found.words.message, ...structuredFields(found) };
}

/**
 * A finding's sentence names command-line flags. For each flag, this is how the HTTP error spells its query parameter.
 * The value is shown only where it differs from the flag's, or needs explaining.
 */
const parameterForms = {
  column: "column=NAME=HEADING",
  sheet: "sheet",
  location: "location",
  similar: "similar",
  skipUnknown: "skipUnknown=true",
  newLocation: "newLocation",
  sameLocation: "sameLocation",
  decimal: "decimal",
  setStock: "setStock=true",
};

/** Builds a refused file's HTTP error. Its message quotes the first problem, and translates flags to parameters. */
export function fileRefusedHttpError(
  problems: readonly Finding[],
  problemCount = problems.length,
): HttpError {
  const { details, words } = present(problems[0], "a problem");
  const where = details.line === undefined ? "" : `Line ${details.line}: `;
  const more =
    problemCount > 1
      ? ` There ${problemCount === 2 ? "is 1 more problem" : `are ${problemCount - 1} more problems`}.`
      : "";
  const offers = (parameter: string, value?: string): boolean =>
    words.remedies.some((one) => one.parameter === parameter && (value === undefined || one.value === value));
  const translations = [
    ...Object.entries(parameterForms).flatMap(([name, form]) =>
      offers(name) ? `${flagOf(name)} is the parameter ${form}` : [],
    ),
    ...["edit", "receive", "count"].flatMap((job) =>
      offers("job", job) ? `${commandOf(job)} is the parameter job=${job}` : [],
    ),
  ];
  const byHttp = translations.length > 0 ? ` By HTTP, ${translations.join(", and ")}.` : "";
  const message = `Nothing was imported. ${where}${words.message}${byHttp}${more}`;
  return httpError(fileRefusedError, message, { problemCount, problems: problems.map(findingToProblemJson) });
}
