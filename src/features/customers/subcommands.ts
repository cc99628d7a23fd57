/** Declares the subcommand `forget-customer`. */
import { integer, text, toggle } from "../../lib/command-line/flags.ts";
import { data, json, type Subcommand } from "../../lib/command-line/subcommand.ts";

export const customerSubcommands = {
  "forget-customer": {
    summary: "erase a customer's name and the `reference` fields from their orders and holds",
    operands: ["[CUSTOMER]"],
    flags: {
      order: integer(
        "NUMBER",
        [0, Number.MAX_SAFE_INTEGER],
        "instead of CUSTOMER, for an order that names no customer: erase the personal data of the order, its hold and its exchanges",
      ),
      hold: text(
        "ID",
        "instead of CUSTOMER, for a hold that names no customer: erase the personal data of the hold and its order",
      ),
      force: toggle("erase even if an order is not yet shipped, or a refund may be unpaid"),
      "if-settled": toggle("the default: erase nothing if a refund may be unpaid"),
      data,
      json,
    },
    notes: [
      "Orders and sums stay. docs/office/erase-a-customer.md says for how long logs and backups still have the name.",
    ],
  },
} satisfies Record<string, Subcommand>;
