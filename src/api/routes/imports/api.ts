/** The HTTP route that imports items from a spreadsheet or a shop system's export. */

import { featureApi } from "../../http/feature-api.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { route } from "../../http/route.ts";
import { describe } from "../../http/schemas/reader.ts";
import {
  array,
  boolean,
  data,
  integer,
  namedSchema,
  rawJsonSchema,
  reply,
  string,
  stringEnum,
} from "../../http/schemas/replies.ts";
import { shopNames } from "../../spreadsheets/shops/shop-header.ts";
import { fileProblemSchema, fileRefusedError, ItemImporter, importOptions } from "./import-items.ts";
import { importLimits } from "./limits.ts";
import { fileWarningSchema, sheetSchema, tableBody, tableReadingFields } from "./reading-schemas.ts";

const importSummarySchema = namedSchema(
  "Imported",
  reply(
    {
      dryRun: boolean,
      added: integer,
      changed: integer,
      unchanged: integer,
      keptStocks: describe(
        "The number of rows whose quantity was ignored, because the item already exists and orders may have changed its stock. To apply such quantities, import with `job=count`, which replaces the stock, or `job=receive`, which adds to it.",
        integer,
      ),
      problemCount: integer,
      skipped: describe(
        "The number of rows that were skipped because they describe no item, such as rows with only a picture. `warnings` gives the reasons.",
        integer,
      ),
      addedLocations: array(reply({ name: string, sells: boolean })),
      problems: describe(
        "The problems that a dry run found. Without `dryRun`, a file with problems gets an error instead of this reply.",
        array(fileProblemSchema),
      ),
      changes: array(
        reply({
          line: integer,
          name: string,
          kind: stringEnum("added", "changed"),
          values: rawJsonSchema({ type: "object", additionalProperties: true }),
        }),
      ),
      warningCount: integer,
      warnings: describe(
        `What is skipped, shortened, or perhaps not imported as you meant it, such as new items without stock. The list has at most ${importLimits.listed} warnings.`,
        array(fileWarningSchema),
      ),
      format: describe(
        `The file's format: ${shopNames.map((name) => `\`${name}\``).join(", ")}, \`bazaar\` for an export, or \`table\` for any other.`,
        string,
      ),
      ...tableReadingFields,
    },
    {
      example: string,
      sheet: sheetSchema,
      delivery: describe(
        "Present if the file was imported as a delivery of goods, whose units are added to the stock.",
        reply(
          {
            name: describe(
              "Your name for this delivery of goods, as you first sent it in the parameter `delivery`.",
              string,
            ),
            units: describe("The units that the delivery adds, or has added earlier.", integer),
            skippedUnits: describe(
              "The units in skipped rows, such as rows of unknown items. To add them later, import only those rows under a new delivery name, because each name adds units only once.",
              integer,
            ),
          },
          {
            alreadyAddedAt: describe(
              "When an earlier request added this delivery. If the field is present, this request added nothing.",
              string,
            ),
          },
        ),
      ),
      unknownCount: describe(
        "How many rows of unknown items were skipped because you sent `skipUnknown`.",
        integer,
      ),
      unknownItems: describe(
        `The first ${importLimits.listedUnknown} of the rows that \`skipUnknown\` has skipped.`,
        array(reply({ line: integer }, { name: string, sku: string })),
      ),
      doubtfulLocations: describe(
        "Locations in the file that may be existing ones under another name. Say what each one is, by importing again with the parameter `newLocation` or `sameLocation`.",
        array(string),
      ),
    },
  ),
);

export const api = featureApi({
  start: (context) => new ItemImporter(context),
  routes: [
    route("POST /{items}/import", {
      summary:
        "Import a file from a spreadsheet or a shop system, to edit items, receive a delivery or count the stock. If any row is refused, nothing is imported. The body is the file: text, or an .xlsx workbook.",
      allow: allowOperators("stock"),
      since: 4,
      query: importOptions,
      unreadBody: tableBody("name,price,quantity\nSomething else,17.99,10\n"),
      reply: data(importSummarySchema),
      errors: [fileRefusedError, "outcome-unknown", "internal"],
      refusalsOf: ["stage-import", "commit-import"],
      handle: (call, imports: ItemImporter) => imports.import(call),
    }),
  ],
  refusals: {
    "delivery-name-taken": {
      status: 409,
      meaning:
        "A delivery with this name was already imported, but with different items, quantities or locations.",
      facts: { delivery: string, units: integer },
      message: ({ delivery, units, addedAt }) =>
        `The delivery ${JSON.stringify(delivery)} already added ${units} units at ${new Date(addedAt).toISOString()}, and this file has other items, quantities or locations. If these goods arrived separately, give them another name. If the file corrects that delivery, change the stock only by the difference: another name would add all its units again.`,
    },
    "import-in-progress": {
      status: 409,
      meaning: "Items are being imported. Try again in a few seconds.",
      message:
        "An import of items is in progress, and nobody else can edit items until it ends. Nothing happened; try again in a few seconds.",
    },
    "import-dropped": {
      status: 409,
      meaning: "The import took too long, and nothing was imported.",
      message: "The import took too long and was dropped. Nothing was imported; try again.",
    },
  },
});
