/** Declares the subcommand `forget-customer`. */
import { integer, text, toggle } from "../../lib/command-line/flags.ts";
import { data, json, type Subcommand } from "../../lib/command-line/subcommand.ts";

export const customerSubcommands = {
  "forget-customer": {
    summary: "erase a customer's name and references from their orders and holds",
    operands: ["[CUSTOMER]"],
    flags: {
      order: integer(
        "NUMBER",
        [0, Number.MAX_SAFE_INTEGER],
        "instead of CUSTOMER: erase the texts of this order, which names no customer, and of its hold and exchanges",
      ),
      hold: text(
        "ID",
        "instead of CUSTOMER: erase the texts of this hold, which names no customer, and of its order",
      ),
      "if-settled": toggle("erase nothing while a refund is unsettled or not yet confirmed"),
      data,
      json,
    },
    notes: ["Orders and sums stay. docs/erasure.md says for how long logs and backups still have the name."],
  },
} satisfies Record<string, Subcommand>;
