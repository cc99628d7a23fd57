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
      "how long a hold can last, extensions included, up to 14 days. Holds made with a buyer's token last at most 900 seconds. If the market has a token from BAZAAR_TOKEN or data/token, so do strangers' holds (default: a day)",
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
