/**
 * Converts an import's findings to the JSON of HTTP replies, and declares its schemas. A finding is a *problem* if it
 * stops the import, and otherwise a *warning*. A *question* is a problem with `choices`.
 */

import { type Finding, finding, phrase, type Remedy } from "../../../imports/findings/finding.ts";
import { present } from "../../../lib/assert.ts";
import { type ErrorKind, type Problem, problem } from "../../http/request/problem.ts";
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

const units = describe("The total number of units that Bazaar would then read from the file.", integer);

const remedySchema = namedSchema(
  "Remedy",
  reply(
    {
      label: describe("A description of the remedy, to show to a person.", string),
      parameter: describe(
        "The query parameter to change before you send the file again. A new `job` replaces `setStock` and `delivery`, and `receive` needs the name of its `delivery`.",
        string,
      ),
    },
    {
      value: describe("The parameter's value. If absent, send the file without the parameter.", string),
      input: describe(
        "What a person must choose or type. Append it to `value`.",
        stringEnum("heading", "location", "text"),
      ),
      units,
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

const choiceSchema = reply(
  {
    answer: describe("To pick this choice, send this value in the query parameter `answer`.", string),
    label: describe("A description of the choice, to show to a person.", string),
  },
  { units },
);

export const choicesSchema = describe(
  "The possible answers, if Bazaar asks how to read the file.",
  array(choiceSchema),
);

const problemSchema = reply(
  { problem: string },
  {
    line: integer,
    headings: describe(
      "The file's headings, if another choice of columns may fix the problem.",
      array(string),
    ),
    choices: choicesSchema,
    ...findingFields,
  },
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

/** Keeps the refusal's reason and simple facts, so that the back office can word it as it does in its forms. */
export function marketRefusalFinding({ reason, message, facts = {} }: Problem): Finding {
  const values = Object.entries(facts).filter(([, value]) => typeof value !== "object");
  return finding.marketRefusal`${{ ...phrase`${message}`, facts: { ...Object.fromEntries(values), reason } }}`;
}

/** Builds the `findingFields`. A choice is listed as a remedy too, because it changes the parameter `answer`. */
function structuredFields({ code, details, words: { text, facts, remedies } }: Finding): object {
  const { choices = [] } = details;
  const answers = choices.map(({ answer, ...shown }) => ({ parameter: "answer", value: answer, ...shown }));
  return { code, text, facts, remedies: [...answers, ...remedies] };
}

export function findingToProblemJson(found: Finding): object {
  const { line, headings, choices } = found.details;
  return { line, problem: found.words.message, headings, choices, ...structuredFields(found) };
}

export function findingToWarningJson(found: Finding): object {
  return { line: found.details.line, warning: found.words.message, ...structuredFields(found) };
}

const spelledRemediesMax = 10;

function spellForHttp({ parameter, value, input }: Remedy): string {
  if (value === undefined) return `without ${parameter}`;
  if (parameter !== "job") return `with ${parameter}=${value}${input?.toUpperCase() ?? ""}`;
  return `with job=${value} and ${value === "receive" ? "delivery=NAME but no setStock" : "no delivery or setStock"}`;
}

/** Builds a refused file's HTTP error. Its message quotes the first problem, and spells its flags as parameters. */
export function fileRefusedHttpError(problems: readonly Finding[], problemCount = problems.length): Problem {
  const { details, words } = present(problems[0], "a problem");
  const where = details.line === undefined ? "" : `Line ${details.line}: `;
  const others = problemCount - 1;
  const more =
    others > 0 ? ` There ${others === 1 ? "is 1 more problem" : `are ${others} more problems`}.` : "";
  const parameters = words.remedies.slice(0, spelledRemediesMax).map(spellForHttp);
  const byHttp = parameters.length > 0 ? ` By HTTP, send the file ${parameters.join(", or ")}.` : "";
  const message = `Nothing was imported. ${where}${words.message}${byHttp}${more}`;
  return problem(fileRefusedError, message, { problemCount, problems: problems.map(findingToProblemJson) });
}
