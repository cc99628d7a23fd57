/** Declares the subcommand `webhook`. */
import { integer, text } from "../../lib/command-line/flags.ts";
import { data, json, type Subcommand } from "../../lib/command-line/subcommand.ts";
import { concurrencyMax } from "./limits.ts";
import { secretOverlapSeconds } from "./overlap.ts";

export const webhookSubcommands = {
  webhook: {
    summary: "send the changes of the market to a URL, see docs/build/webhooks.md",
    operands: ["add|list|move|remove|resume|retry|skip|rotate", "[URL|ID]", "[URL|CHANGE]"],
    flags: {
      types: text(
        "LIST",
        "for `add`: send only these events, such as order.placed,order.cancelled. Bazaar also sends customer.erased",
      ),
      "exclude-types": text("LIST", "for `add`: never send these events"),
      concurrency: integer(
        "N",
        [1, concurrencyMax],
        "for `add`: how many deliveries may run at once; a failed delivery then delays only the changes of the same hold or order (default: one by one, in strict order)",
      ),
      overlap: integer(
        "SECONDS",
        [0, secretOverlapSeconds.max],
        "for `rotate`: for how long deliveries are also signed with the previous secret (default: a day)",
      ),
      data,
      json,
    },
    notes: [
      "`add URL` prints the secret with which deliveries are signed. It is not shown again.",
      "`move ID URL` changes the address, and keeps the secret and the undelivered changes.",
      "`resume ID` continues after a failure, with the first change that the receiver lacks.",
      "`retry ID CHANGE` sends a failing change again now, and `skip ID CHANGE` gives it up. `list` shows these changes.",
      "`rotate ID` prints a new secret. Give it to the receiver before the overlap ends.",
    ],
  },
} satisfies Record<string, Subcommand>;
