/** How fresh a read requires its answer to be. */

import { type Position, position } from "../../../lib/units.ts";
import { isLostPosition, type Restoration } from "../../../protocol/restoration.ts";
import {
  freshReadTimedOut,
  noReplicaAnswered,
  type Problem,
  positionLost,
  positionNotReached,
} from "../request/problem.ts";

export interface Consistency {
  readonly stale: boolean;
  readonly atLeast: Position | undefined;
}

const linearizable: Consistency = { stale: false, atLeast: undefined };

/**
 * Converts the query parameters `consistency` and `atLeast` to a `Consistency`. Returns an error if one of the market's
 * restores from backup (`restorations`) has lost the position `atLeast`.
 */
export function parseConsistency(
  { consistency, atLeast }: { readonly consistency?: "stale"; readonly atLeast?: number },
  restorations: readonly Restoration[],
): Consistency | Problem {
  if (atLeast === undefined) return consistency === undefined ? linearizable : { stale: true, atLeast };
  if (isLostPosition(restorations, atLeast)) return positionLost(atLeast);
  return { stale: consistency === "stale", atLeast: position(atLeast) };
}

/** The error for a read that no process could answer in time. */
export function readTimeoutProblem({ stale, atLeast }: Consistency): Problem {
  if (atLeast !== undefined) return positionNotReached(atLeast);
  return stale ? noReplicaAnswered : freshReadTimedOut;
}
