/** Declares the setting that says who makes card refunds. */

import { choice } from "../../lib/command-line/flags.ts";
import type { Settings } from "../../lib/command-line/setting.ts";

export const cardRefunders = ["program", "staff"] as const;
export type CardRefunder = (typeof cardRefunders)[number];

export const payoutSettings = {
  cardRefunds: {
    flag: "card-refunds",
    ...choice(
      cardRefunders,
      "who makes refunds at your payment provider; with staff, the back office lists each refund until it is marked as made, see docs/build/payouts.md (default: not stated, and such refunds are listed as to be checked)",
    ),
  },
} satisfies Settings;
