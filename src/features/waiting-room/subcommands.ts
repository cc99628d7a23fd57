/** Declares the subcommand `sale`. */
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { choice, integer, quoteForMessage, text, texts } from "../../lib/command-line/flags.ts";
import { data, json, type Subcommand } from "../../lib/command-line/subcommand.ts";
import { isoTimeAdvice, parseIsoTime } from "../../lib/iso-time.ts";
import { admissionPacingModes, saleLimits } from "./tables.ts";

export const saleSubcommands = {
  sale: {
    summary: "sell items through a waiting room, see docs/build/waiting-room.md",
    operands: ["create|list|show|pace|pause|resume|end", "[NAME]"],
    flags: {
      item: texts("NAME", "for `create`: an item of the sale; may be repeated"),
      product: texts("NAME", "for `create`: a product whose variants are in the sale; may be repeated"),
      "opens-at": {
        ...text("TIME", "for `create`: when admissions begin, such as 2027-03-01T09:00:00Z (default: now)"),
        parse(name: string, given: string): string | undefined {
          if (parseIsoTime(given) !== undefined) return given;
          throw usageFailure(`--${name} ${isoTimeAdvice}, not ${quoteForMessage(given)}.`);
        },
      },
      "admission-seconds": integer(
        "S",
        [saleLimits.admissionSecondsMin, saleLimits.admissionSecondsMax],
        "for `create`: how long a buyer's turn to order or hold units lasts (default 120)",
      ),
      "units-per-buyer": integer(
        "N",
        [1, saleLimits.unitsPerBuyerMax],
        "for `create`: how many units a buyer can take in one turn; the sale admits one buyer for each N free units, but an admission reserves none",
      ),
      pacing: choice(
        admissionPacingModes,
        "for `create` and `pace`: admit as many buyers as the scarcest item can serve (scarcest), or as all items together can serve (total)",
      ),
      data,
      json,
    },
    notes: [
      "From `create` until `end`, only buyers whom the queue has admitted can take units of the items.",
      "`pause` stops new admissions, and `resume` continues them. Buyers keep their places.",
    ],
  },
} satisfies Record<string, Subcommand>;
