/** The schemas that all imports share: the uploaded table, and the fields of the reply that say how it was read. */
import { annotate, describe, type Reader } from "../../http/schemas/reader.ts";
import { array, integer, namedSchema, rawJsonSchema, reply, string } from "../../http/schemas/replies.ts";

/**
 * Describes the request body for OpenAPI: CSV like `example`, or an .xlsx workbook. The workbook needs the format
 * `binary`, because generated clients would otherwise encode it as a JSON string.
 */
export const tableBody = (example: string): Record<string, Reader> => ({
  "text/csv": annotate(string, { examples: [example] }),
  "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet": rawJsonSchema({
    type: "string",
    format: "binary",
  }),
});

export const sheetSchema = describe(
  "If the file is a workbook: the name of the sheet that Bazaar read.",
  string,
);

const shownColumnSchema = reply(
  {
    number: describe("The column's position, counted from 1.", integer),
    heading: describe("The column's heading. It is empty if the column has none.", string),
    cells: describe("The first filled cells, shortened.", array(string)),
  },
  {
    field: describe("What the column is read as. It is absent if the column is ignored or in doubt.", string),
    doubt: describe("In a question, why the column is in doubt.", string),
    mayBe: describe("The field that a column in doubt may have.", string),
  },
);

export const columnTableSchema = namedSchema(
  "ColumnTable",
  describe(
    "How each column is read. The question `which-columns` has the same form in its `facts`.",
    reply({
      columns: describe("All columns of the file, from left to right.", array(shownColumnSchema)),
      fields: describe(
        "The names that the parameter `column` takes in this job, besides `ignore`.",
        array(string),
      ),
      missing: describe("In a question, the fields that still need a column.", array(string)),
    }),
  ),
);

export const tableReadingFields = {
  encoding: string,
  columns: rawJsonSchema({
    description:
      "The columns that were read. Each key is Bazaar's name for a column, and its value is that column's heading in your file.",
    type: "object",
    additionalProperties: string,
  }),
  ignoredColumns: describe("Headings of the columns that were not read.", array(string)),
};
