/** The limits that an operator can set for holds. */
import { integer } from "../../lib/command-line/flags.ts";
import type { Settings } from "../../lib/command-line/setting.ts";
import { holdRequestLimits } from "./requests.ts";

export const holdSettings = {
  longestHold: {
    flag: "longest-hold",
    ...integer(
      "SECONDS",
      [1, holdRequestLimits.ticksMax],
      "for how long a buyer can hold units, extensions included: up to 14 days, but 900 at most for buyers' tokens, and for strangers if the market has a token (default: a day)",
    ),
  },
  unitsPerHold: {
    flag: "units-per-hold",
    ...integer(
      "N",
      [1, holdRequestLimits.unitsMax],
      "number of units that one hold can have (default: no limit)",
    ),
  },
} satisfies Settings;
