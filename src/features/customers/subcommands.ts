/** Declares the subcommand `forget-customer`. */
import { data, json, type Subcommand } from "../../lib/command-line/subcommand.ts";

export const customerSubcommands = {
  "forget-customer": {
    summary: "erase a customer's name and references from their orders and holds",
    operands: ["CUSTOMER"],
    flags: { data, json },
    notes: ["Orders and sums stay. docs/backups.md says for how long logs and backups still have the name."],
  },
} satisfies Record<string, Subcommand>;
