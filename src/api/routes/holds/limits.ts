/** How long a new hold may last, and how many units it may have. */
import { holdRequestLimits } from "../../../features/holds/requests.ts";
import { holdSettings } from "../../../features/holds/settings.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { malformed, type Problem } from "../../http/request/problem.ts";
import type { AnyCall } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";

/**
 * The longest that a buyer's hold may last, in seconds, including extensions. The limit also applies to strangers if
 * the market has a token from `BAZAAR_TOKEN` or `data/token`, or if their request came through a proxy.
 */
export const buyerHoldSecondsMax = 900;

/** The operator's limits on holds. */
export interface HoldLimits {
  readonly ticksMax: number;
  readonly unitsMax: number;
}

const { ticksByDefault } = holdRequestLimits;

export function readHoldLimits({ config }: RouteContext): HoldLimits {
  const { longestHold = ticksByDefault, unitsPerHold } = readSettingValues(holdSettings, config);
  return { ticksMax: longestHold, unitsMax: unitsPerHold ?? holdRequestLimits.unitsMax };
}

const holdLongerThanADayProblem = malformed(
  `expiresIn must be an integer from 1 to ${ticksByDefault.toLocaleString("en-US")}; the operator can allow up to 14 days with --longest-hold`,
);

/**
 * Returns the longest that this caller may hold units, in seconds. A caller without a token gets the buyers' shorter
 * limit, but a caller with an invalid token gets an error.
 */
export function longestHoldSeconds({ http }: AnyCall, limits: HoldLimits, requested = 0): number | Problem {
  if (requested > ticksByDefault && limits.ticksMax <= ticksByDefault) return holdLongerThanADayProblem;
  const { ticksMax } = limits;
  const refused = http.caller.lacks(allowOperators("checkout"));
  if (refused === undefined) return ticksMax;
  return refused.reason === "invalid-token" ? refused : Math.min(ticksMax, buyerHoldSecondsMax);
}

/** Returns the time limit for units that this caller adds to an existing hold. The shop itself has no such limit. */
export function holdTimeLimitForAddedUnits({ http }: AnyCall): { readonly ticksMax?: number } {
  const isLimited = http.caller.lacks(allowOperators("checkout")) !== undefined;
  return isLimited ? { ticksMax: buyerHoldSecondsMax } : {};
}
