/**
 * In a quarter of the simulated runs, all regular clients send API keys, and the market requires keys for at least part
 * of the time.
 *
 * The feature's own tests cover what is not simulated: limits on requests a second, scopes, and restored keys.
 */
import { seededRandom } from "../../../src/lib/random.ts";
import { hasRollingUpgrade } from "../../sim/market/rolling-upgrade.ts";
import type { Simulation } from "../../sim/market/simulated-feature.ts";
import { createBuyers } from "./buyers.ts";
import { createCallers } from "./callers.ts";
import { findBuyerLimitViolation } from "./invariants.ts";
import { findWronglyAnsweredCall } from "./model-calls.ts";
import { findForbiddenAnonymousRead, findUnauthorizedChange, findWrongAuthor } from "./model-feed.ts";
import { draftItem, findHiddenItemViolation } from "./model-hidden.ts";
import { createOperator } from "./operator.ts";
import { probeHiddenItem, startStrangers, useExpiringTokens, useRevokedKey } from "./outsiders.ts";
import { type AccessSituation, situations } from "./situations.ts";

const shareOfRunsWithKeys = 0.25;
const accessSalt = 0x67_617465;
const operatorSecret = "the-operators-token";

/**
 * Derives a run's access settings from its seed. Returns `undefined` if the run uses no API keys, and its market stays
 * open to everyone.
 */
function drawAccessPlan(seed: number) {
  const drawn = seededRandom(seed ^ accessSalt);
  if (drawn() >= shareOfRunsWithKeys) return undefined;
  return {
    /**
     * Whether the market requires API keys from the start (`up --access shop`). Otherwise it starts open, and the
     * operator turns that requirement on later.
     */
    startsClosed: drawn() < 0.5,
    switchesAccess: drawn() < 0.5,
    /**
     * Whether the operator authenticates with `BAZAAR_TOKEN`. Otherwise the operator uses the local token that `bazaar`
     * subcommands use.
     */
    hasToken: drawn() < 0.5,
    /** Whether a front-end may miss the operator's first changes, and so not know that the market has keys. */
    beginsLate: drawn() < 0.5,
  };
}

export const seedUsesApiKeys = (seed: number): boolean => drawAccessPlan(seed) !== undefined;

export const simulation: Simulation<AccessSituation> = {
  situations,
  items: (seed) => (seedUsesApiKeys(seed) ? [draftItem] : []),
  frontendSettings(seed) {
    const plan = drawAccessPlan(seed);
    if (plan === undefined) return {};
    return {
      ...(plan.hasToken ? { token: operatorSecret } : { localToken: operatorSecret }),
      ...(plan.startsClosed && { access: "shop", run: 1 }),
    };
  },
  join(scene) {
    const plan = drawAccessPlan(scene.seed);
    if (plan === undefined) return {};
    const { clients } = scene;
    const callers = createCallers(scene);
    const operator = createOperator(scene, callers, {
      by: { key: plan.hasToken ? "BAZAAR_TOKEN" : "local" },
      secret: operatorSecret,
    });
    const buyers = createBuyers(scene, callers, operator);
    clients.sender = callers.authenticatedSender(() => operator.shopKey);
    return {
      ownItems: [draftItem.name],
      start() {
        const begin = (): void => {
          void operator.setLimits(plan.startsClosed ? undefined : "shop");
          if (plan.switchesAccess) operator.keepSwitchingAccessMode();
          void operator.keepHidingDraft();
          void operator.rotateKeys((key) => void useRevokedKey(clients, callers, key));
        };
        if (plan.beginsLate && !plan.startsClosed) void operator.isolateOnceRunning().then(begin);
        else begin();
        buyers.start();
        startStrangers(clients, callers);
        probeHiddenItem(clients, callers);
        useExpiringTokens(clients, callers, () => operator.shopKey);
      },
      finalProblem: findBuyerLimitViolation,
      async readEverything() {
        const [feed] = await Promise.all([operator.readFeed(), buyers.queryAllHolds()]);
        const { calls } = callers;
        const { hasToken } = plan;
        const problem =
          findWronglyAnsweredCall(calls) ??
          findUnauthorizedChange(feed) ??
          findWrongAuthor(feed, calls) ??
          findForbiddenAnonymousRead(feed, calls, hasToken) ??
          findHiddenItemViolation(calls, { feed, hasToken, isUpgraded: hasRollingUpgrade(scene.seed) });
        if (problem !== undefined) clients.schedule.fail(new Error(problem));
      },
    };
  },
};
