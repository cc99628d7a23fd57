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
      "how long a hold can last, extensions included. Holds made with a buyer's token last at most 900 seconds. If you have set the market's token (in BAZAAR_TOKEN or the file data/token), the limit of 900 seconds also applies to callers who send no key or token. You can set this flag to at most 14 days (default: a day)",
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
