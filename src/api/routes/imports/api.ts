/** The HTTP route that imports items from a spreadsheet or a shop system's export. */

import { importLimits } from "../../../imports/findings/limits.ts";
import { shopNames } from "../../../imports/interpret/shops/shop-header.ts";
import { featureApi } from "../../http/feature-api.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { route } from "../../http/route.ts";
import { describe, type Reader } from "../../http/schemas/reader.ts";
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
import { fileProblemSchema, fileRefusedError, fileWarningSchema } from "./finding-replies.ts";
import { importItems } from "./import-items.ts";
import { importOptions } from "./import-parameters.ts";
import { ImportSlot } from "./import-slot.ts";
import { columnTableSchema, sheetSchema, tableBody, tableReadingFields } from "./reading-schemas.ts";

const previewedValue = (description: string): Reader =>
  rawJsonSchema({ description, type: ["string", "number", "boolean", "null"] });

const changedValueSchema = namedSchema(
  "ChangedValue",
  reply(
    {
      line: describe("The line of the file that changes the value.", integer),
      name: describe("The item's name before the import.", string),
      field: describe(
        "`priceMinor`, `onHand` for the units on the shelf, or another field of the item.",
        string,
      ),
      before: previewedValue("The value before the import, or null if it is not set."),
      after: previewedValue("The value after the import, or null if it is removed."),
    },
    { location: describe("For `onHand`, the location of the units.", string) },
  ),
);

const deliverySchema = reply(
  {
    name: describe("The delivery's name, as you first sent it in the parameter `delivery`.", string),
    units: describe("The units that the delivery adds, or that its first import has added.", integer),
    skippedUnits: describe(
      "The units in skipped rows, such as rows of unknown items. To add them, import only those rows under a new name.",
      integer,
    ),
  },
  {
    alreadyAddedAt: describe(
      "For a repeated delivery, which adds nothing, the time of its first import.",
      string,
    ),
  },
);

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
      // The locations that the import creates. `sells` says whether buyers can order the units there.
      addedLocations: array(reply({ name: string, sells: boolean })),
      problems: describe(
        "The problems that a dry run found. Without `dryRun`, a file with problems gets an error instead of this reply.",
        array(fileProblemSchema),
      ),
      // The first `importLimits.listLengthMax` items that are added or changed; `added` and `changed` count them all.
      // `values` has an item's new field values. Unlike `preview`, it lacks the old ones.
      changes: array(
        reply({
          line: integer,
          name: string,
          kind: stringEnum("added", "changed"),
          values: rawJsonSchema({ type: "object", additionalProperties: true }),
        }),
      ),
      preview: describe(
        `The values of existing items that change, the largest relative change first. The list has at most ${importLimits.previewValuesMax} values.`,
        array(changedValueSchema),
      ),
      previewCount: describe("The number of changed values, also beyond those in `preview`.", integer),
      warningCount: integer,
      warnings: describe(
        `Warnings about data that the import skips or shortens, and about effects that you may not expect. The list has at most ${importLimits.listLengthMax} warnings.`,
        array(fileWarningSchema),
      ),
      format: describe(
        `The file's format: ${shopNames.map((name) => `\`${name}\``).join(", ")}, \`bazaar\` for Bazaar's own export, or \`table\` for any other file.`,
        string,
      ),
      ...tableReadingFields,
    },
    {
      previewId: describe(
        "Identifies the changes. Send a dry run's `previewId` in the parameter `preview`, to import exactly what the dry run showed.",
        string,
      ),
      sheet: sheetSchema,
      columnTable: columnTableSchema,
      delivery: describe("Present if the file was imported as a delivery.", deliverySchema),
      unknownCount: describe("The number of rows that `skipUnknown` has skipped.", integer),
      unknownItems: describe(
        `The first ${importLimits.listedUnknownRowsMax} rows that were skipped because they name an unknown item.`,
        array(reply({ line: integer }, { name: string, sku: string })),
      ),
      doubtfulLocations: describe(
        "Locations in the file that the market does not have. Import the file again, with `newLocation=NAME` for each one that is a different place, and `sameLocation=NAME=EXISTING` for the others.",
        array(string),
      ),
    },
  ),
);

export const api = featureApi({
  start: () => new ImportSlot(),
  routes: [
    route("POST /{items}/import", {
      summary:
        "Import a file from a spreadsheet or a shop system, to edit items, receive a delivery or count the stock. If any row is refused, nothing is imported. The body is the file: text, or an .xlsx workbook.",
      allow: allowOperators("stock"),
      query: importOptions,
      unreadBody: tableBody("sku,name,price,quantity\nMUG-1,Mug,17.99,10\n"),
      reply: data(importSummarySchema),
      errors: [fileRefusedError, "outcome-unknown", "internal"],
      refusalsOf: ["stage-import", "commit-import"],
      handle: importItems,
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
    "item-edited": {
      status: 409,
      meaning:
        "Somebody edited a value of the item `name` while an import that would overwrite it was running.",
      facts: { name: string },
      message: ({ name }) =>
        `Somebody else has just edited ${JSON.stringify(name)}, and the file would overwrite that edit. Look at a new preview first.`,
    },
    "import-dropped": {
      status: 409,
      meaning: "The import took too long, and nothing was imported.",
      message: "The import took too long and was dropped. Nothing was imported; try again.",
    },
  },
});
