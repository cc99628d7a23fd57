/**
 * The rules for links that were cut or slowed on purpose. The supervisor keeps them in memory until `heal`. These
 * functions add rules and select those that concern one process. lib/net/link-faults.ts applies them.
 */
import { type LinkRules, type LinkSlow, noLinkRules } from "../../../lib/net/link-faults.ts";
import type { ProcessConfig } from "../../../protocol/process.ts";

type Role = ProcessConfig["role"];

/** Whether processes with these roles communicate with each other. */
export function areLinked(one: Role, other: Role): boolean {
  return one === "order" || other === "order" || one !== other;
}

/** Block traffic from `a` to `b` and, unless `oneWay`, from `b` to `a`. */
export function withCut(rules: LinkRules, a: string, b: string, oneWay: boolean): LinkRules {
  const added = [{ from: a, to: b }, ...(oneWay ? [] : [{ from: b, to: a }])];
  const others = rules.cuts.filter((cut) =>
    added.every(({ from, to }) => cut.from !== from || cut.to !== to),
  );
  return { ...rules, cuts: [...others, ...added] };
}

/** Replaces the earlier rule for the process. A delay of 0 without loss only removes it. */
export function withSlow(rules: LinkRules, slow: LinkSlow): LinkRules {
  const others = rules.slows.filter(({ name }) => name !== slow.name);
  const isSlow = slow.delayMs > 0 || slow.loss > 0;
  return { ...rules, slows: isSlow ? [...others, slow] : others };
}

/** The rules that concern this process; the constant `noLinkRules` if there are none. */
export function rulesFor(rules: LinkRules, name: string): LinkRules {
  const cuts = rules.cuts.filter(({ from, to }) => from === name || to === name);
  const slows = rules.slows.filter((slow) => slow.name === name);
  return cuts.length === 0 && slows.length === 0 ? noLinkRules : { cuts, slows };
}
