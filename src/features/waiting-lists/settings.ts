/** What an operator can set for waiting lists. */
import { integer } from "../../lib/command-line/flags.ts";
import type { Settings } from "../../lib/command-line/setting.ts";
import { holdRequestLimits } from "../holds/requests.ts";

export const offerSecondsByDefault = 3_600;

export const waitingListSettings = {
  offerSeconds: {
    flag: "offer-seconds",
    ...integer(
      "SECONDS",
      [1, holdRequestLimits.ticksMax],
      `for how long units are offered to a customer on a waiting list (default: ${offerSecondsByDefault}, or --longest-hold if that is less)`,
    ),
  },
} satisfies Settings;
