/** Declares the subcommands `import`, `receive` and `count`. */

import { choice, text, texts, toggle } from "../../lib/command-line/flags.ts";
import { data, json, type Subcommand } from "../../lib/command-line/subcommand.ts";

export const similarRowModes = ["ask", "same", "new"] as const;

/** The flags of all three subcommands. */
export const fileFlags = {
  "dry-run": toggle("only show what would change, and every problem with its line"),
  preview: text("ID", "import only if the changes are still those of the dry run that printed this id"),
  "skip-unknown": toggle("skip and list the rows that match no item"),
  column: texts(
    "NAME=HEADING",
    'which column of the file is the name, sku, quantity and so on, by its heading or number, such as sku="Our code" or sku=2; sku= means that no column has the sku, and ignore=2 that a column is not read; may be repeated',
  ),
  location: text(
    "NAME",
    "the stock location for rows that name none; by default the location called `default`",
  ),
  "new-location": texts("NAME", "add this location of the file to the market; may be repeated"),
  "same-location": texts("NAME=EXISTING", "read the file's location NAME as EXISTING; may be repeated"),
  sheet: text("NAME", "the sheet with the items, if the workbook has several candidates"),
  decimal: choice(["comma", "point"], "the decimal separator, if it cannot be detected from the file"),
  encoding: text("NAME", "encoding of the file, such as windows-1250, if it is not UTF-8"),
  data,
  json,
};

const answer = texts("ID=VALUE", "answer a question that an earlier run has printed; may be repeated");
const fileNote =
  "The market must be running. FILE is an .xlsx workbook or a text file, such as CSV. Give `-` as FILE to read standard input.";
const stockNote =
  "This command changes only the stock. A file can be ambiguous, for example if two columns could be the quantity. Bazaar then prints a question, and changes nothing until you run the command again with the flag that answers it. docs/office/import-files.md has examples.";

export const importSubcommands = {
  import: {
    summary: "add and update items from a spreadsheet or a shop system's export; imports all rows or none",
    operands: ["FILE"],
    flags: {
      answer,
      ...fileFlags,
      similar: choice(
        similarRowModes,
        "`new` confirms that the items that the file adds are new, and not your items without a sku under corrected names; the other values leave that question open",
      ),
      "set-stock": toggle("also replace the stock of existing items"),
      delivery: text("NAME", "the same as `receive --delivery NAME`"),
    },
    notes: [
      fileNote,
      "Files of Shopify, WooCommerce, Magento, Square, Wix and other shops are recognised. docs/office/import-files.md has examples.",
    ],
  },
  receive: {
    summary: "add the units of a delivery note to the stock",
    operands: ["FILE"],
    flags: {
      delivery: text(
        "NAME",
        "required: a name for the delivery, such as the supplier and the note's number; a second import under that name adds nothing",
      ),
      answer,
      ...fileFlags,
    },
    notes: [fileNote, stockNote],
  },
  count: {
    summary: "replace the stock of the items on a count sheet by the counted units",
    operands: ["FILE"],
    flags: { answer, ...fileFlags },
    notes: [fileNote, stockNote],
  },
} satisfies Record<string, Subcommand>;
