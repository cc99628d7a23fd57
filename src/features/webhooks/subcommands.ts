/** Declares the subcommand `webhook`. */
import { integer } from "../../lib/command-line/flags.ts";
import { data, json, type Subcommand } from "../../lib/command-line/subcommand.ts";
import { secretOverlapSeconds } from "./overlap.ts";

export const webhookSubcommands = {
  webhook: {
    summary: "send every change of the market to a URL, see docs/webhooks.md",
    operands: ["add|list|move|remove|resume|rotate", "[URL|ID]", "[URL]"],
    flags: {
      overlap: integer(
        "SECONDS",
        [0, secretOverlapSeconds.max],
        "for `rotate`: for how long the previous secret also signs (default: a day)",
      ),
      data,
      json,
    },
    notes: [
      "`add URL` prints the secret with which deliveries are signed. It is not shown again.",
      "`move ID URL` changes the address, and keeps the secret and the undelivered changes.",
      "`resume ID` continues after a failure, with the first change that the receiver lacks.",
      "`rotate ID` prints a new secret. Give it to the receiver before the overlap ends.",
    ],
  },
} satisfies Record<string, Subcommand>;
