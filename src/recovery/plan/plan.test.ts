/** Checks the plan's laws over all combinations of facts, and its counts against sets of orders. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import type { Facts, History } from "./facts.ts";
import { type KeptLogFacts, planKeptLog } from "./kept-log.ts";
import { type Plan, planRecovery } from "./plan.ts";
import { planReplacement, type ReplacementFacts } from "./replacement.ts";

/** Each source's orders, one letter each. Capitals are refunded. */
function contentsOf(sources: Readonly<Record<string, string>>): Facts["contents"] {
  const count = (orders: readonly string[]) => ({
    orders: orders.length,
    others: orders.filter((order) => order < "a").length,
  });
  const map = <Value>(of: (orders: string[]) => Value) =>
    Object.fromEntries(Object.entries(sources).map(([name, orders]) => [name, of([...orders])]));
  return map((own) => ({
    ...count(own),
    isExact: true,
    shared: map((other) => count(own.filter((order) => other.includes(order)))),
  }));
}

const history = (id: string, verdict: History["verdict"]): History => ({
  id,
  location: id,
  isOwn: id === "x",
  verdict,
  accept: id,
});
const possible = (id: string): History[][] => [
  [],
  ...(["clear", "missing", "successor-ran", "unchecked"] as const).map((verdict) => [history(id, verdict)]),
];

const values: { readonly [Name in keyof Facts]: readonly Facts[Name][] } = {
  disk: ["empty", "intact", "no-database", "ahead-of-log", "other-market"],
  log: ["embedded", "absent", "stopped", "running", "sealed"],
  archive: ["none", "unreadable", "short-of-log", "read"],
  histories: possible("x").flatMap((x) => possible("y").map((y) => [...x, ...y])),
  contents: [{}, contentsOf({ x: "abc", y: "ad" }), contentsOf({ disk: "ab", log: "a", x: "abc", y: "ad" })],
  joins: [false, true],
  mayCreate: [false, true],
  autoRestores: [false, true],
};

const has = ({ histories }: Facts, ...verdicts: string[]): boolean =>
  histories.some(({ verdict }) => verdicts.includes(verdict));
const isForeign = ({ disk, log }: Facts): boolean => log === "sealed" || disk === "other-market";
const hasNoMarket = ({ disk, log }: Facts): boolean =>
  disk === "empty" && ["embedded", "absent"].includes(log);
const hasLostLog = ({ disk, log }: Facts): boolean =>
  disk === "ahead-of-log" || (log === "absent" && disk !== "empty");
const isDoubtful = ({ archive }: Facts): boolean => archive === "unreadable" || archive === "short-of-log";
const sells = ({ step, reason }: Plan): boolean =>
  !["refuse", "restore"].includes(step) && reason !== "log-lost";
const restoresOf = ({ choices }: Plan) => choices.filter(({ action }) => action.startsWith("restore"));

/** For each law, whether it applies, and whether it holds. */
const laws: Record<string, (facts: Facts, plan: Plan) => readonly [boolean, boolean]> = {
  "a sealed log, or another market's, is neither used nor replaced": (facts, { step, choices }) => [
    isForeign(facts),
    step === "refuse" && choices.length === 0,
  ],
  "a stopped market does not sell beside a disputed history": (facts, plan) => [
    has(facts, "missing", "successor-ran") && facts.log !== "running",
    !sells(plan),
  ],
  "a lost log is never continued": (facts, plan) => [
    hasLostLog(facts),
    !sells(plan) && restoresOf(plan).length === plan.choices.length,
  ],
  "a running market can be joined, and is never restored": (facts, plan) => [
    facts.log === "running" && !isForeign(facts),
    plan.step === "start" && restoresOf(plan).length === 0,
  ],
  "a market is created only where there is none, and only if the settings allow it": (facts, plan) => [
    plan.step === "create" || plan.choices.some(({ action }) => action === "create"),
    hasNoMarket(facts) && facts.mayCreate,
  ],
  "a market is created only after reading the whole archive, and by --auto-restore only with --join": (
    facts,
    { step },
  ) => [
    step === "create",
    (facts.joins || !facts.autoRestores) && facts.archive !== "unreadable" && !has(facts, "unchecked"),
  ],
  "only --auto-restore changes data unasked, and it replaces no market": (facts, { step }) => [
    step === "restore" || step === "rebuild",
    facts.autoRestores && (step === "restore" ? hasNoMarket(facts) && !facts.joins : facts.disk !== "intact"),
  ],
  "current data starts, even if the archive cannot be read": (facts, { step, choices }) => [
    facts.disk === "intact" &&
      !isForeign(facts) &&
      !hasLostLog(facts) &&
      !has(facts, "missing", "successor-ran"),
    step === "start" && choices.length === 0,
  ],
  "the archive vouches for an empty host's log exactly if it reaches it and disputes nothing": (
    facts,
    plan,
  ) => [
    facts.disk === "empty" && facts.log === "stopped",
    (plan.reason === "no-database") === !(isDoubtful(facts) || has(facts, "missing", "successor-ran")),
  ],
  "a refusal has a reason": (_, { step, reason }) => [step === "refuse", reason !== undefined],
  "a stopped log that cannot be replayed is not continued": (facts, { choices }) => [
    facts.log !== "running" && !facts.contents.log,
    choices.every(({ action }) => action !== "continue"),
  ],
  "if only the archive can be read, the market's own history is offered": (facts, { choices }) => [
    !isForeign(facts) &&
      !hasNoMarket(facts) &&
      facts.log !== "running" &&
      facts.disk !== "intact" &&
      !facts.contents.log &&
      facts.histories.some(({ isOwn, location }) => isOwn && location in facts.contents),
    choices.some(({ source }) => source === "x"),
  ],
  "no loss is called exact while a part of the archive is unread": (facts, { choices }) => [
    choices.length > 0 && (facts.archive === "unreadable" || has(facts, "unchecked")),
    choices.every(({ loses }) => !loses.isExact),
  ],
  "of the other histories, exactly the disputed ones that can be read are offered": (facts, { choices }) => [
    !isForeign(facts) && facts.log !== "running",
    facts.histories
      .filter(({ isOwn, verdict }) => !isOwn || facts.contents.log || verdict === "missing")
      .every(
        ({ location, verdict }) =>
          choices.some(({ source }) => source === location) ===
          (location in facts.contents && ["missing", "successor-ran"].includes(verdict)),
      ),
  ],
  "the accepted losses of a choice end the refusal": (facts, { choices }) => {
    const { accepts = [] } = choices.find((choice) => choice.accepts.length > 0) ?? {};
    const histories = facts.histories.filter(({ accept }) => !accepts.includes(accept));
    const disk = facts.disk === "no-database" ? "intact" : facts.disk;
    return [accepts.length > 0, accepts.length > 0 && sells(planRecovery({ ...facts, disk, histories }))];
  },
  "choices have different ids": (_, { choices }) => [
    choices.length > 1,
    new Set(choices.map(({ id }) => id)).size === choices.length,
  ],
};

const combine = <All>(choices: { readonly [Name in keyof All]: readonly All[Name][] }): All[] =>
  Object.entries<readonly unknown[]>(choices).reduce<object[]>(
    (all, [name, options]) => all.flatMap((facts) => options.map((value) => ({ ...facts, [name]: value }))),
    [{}],
  ) as All[];

test("the plan keeps its laws for every combination of facts", () => {
  const combinations = combine<Facts>(values);
  const [named, unused] = [Object.entries(laws), new Set(Object.keys(laws))];
  for (const facts of combinations) {
    const plan = planRecovery(facts);
    for (const [name, law] of named) {
      const [applies, holds] = law(facts, plan);
      if (applies) unused.delete(name);
      if (applies && !holds) assert.fail(`${name}: ${JSON.stringify({ facts, plan })}`);
    }
  }
  assert.deepEqual([combinations.length, [...unused]], [60_000, []]);
});

test("a copy that the archive cannot check sells only as a host of a running market", () => {
  for (const facts of combine<Facts>({
    ...values,
    disk: ["intact"],
    contents: [{}],
    isUncheckedCopy: [true],
  }))
    assert.equal(sells(planRecovery(facts)), facts.log === "running", JSON.stringify(facts));
});

test("of all combinations, --replaces seals only a stopped log whose requests the source has", () => {
  const all = combine<ReplacementFacts>({
    requests: [0, 1, "unknown"],
    log: ["stopped", "running", "sealed"],
  });
  assert.deepEqual(all.map(planReplacement), [
    ...["seal", "running", "sealed"],
    ...["unarchived", "running", "sealed"],
    ...["unarchived", "running", "sealed"],
  ]);
});

test("of all combinations, --keep-log keeps exactly the intact logs that complete their source", () => {
  const states = combine({ index: [0, 1, 2, 3, 4], sharesHistory: [false, true] });
  const all = combine<KeptLogFacts>({
    base: [0, 1, 2],
    last: [2, 3],
    isTruncated: [false, true],
    state: ["none", "unread", ...states],
  });
  for (const facts of all) {
    const { base, last, isTruncated, state } = facts;
    const [history, inLog] = ["abcd".slice(0, last), "abcd".slice(base, last)];
    const source =
      typeof state === "object" ? "abcd".slice(0, state.index) : { none: "", unread: history }[state];
    const hasGap = [...history].some((entry) => !(source + inLog).includes(entry));
    const faults = Object.entries({
      compacted: state === "none" && hasGap,
      "log-lost": isTruncated,
      "too-old": hasGap,
      "too-new": !history.startsWith(source),
      "other-history": typeof state === "object" && !state.sharesHistory,
    });
    assert.equal(
      planKeptLog(facts),
      faults.find(([, applies]) => applies)?.[0] ?? "keep",
      JSON.stringify(facts),
    );
  }
  assert.equal(new Set(all.map(planKeptLog)).size, 6);
});

const choicesFor = (sources: Record<string, string>, disk: Facts["disk"] = "empty"): Plan["choices"] =>
  planRecovery({
    ...{ disk, log: "stopped", archive: "read", joins: true, mayCreate: true, autoRestores: true },
    histories: [history("x", "missing"), history("y", "missing")],
    contents: contentsOf(sources),
  }).choices;

test("in any tree of histories, a choice loses exactly the sales that another source has and its own lacks", () => {
  const random = seededRandom(1);
  for (let round = 0; round < 300; round++) {
    const [unsold, sources] = [[..."aBcdEFghIjkL"], {} as Record<string, string>];
    for (const name of round % 2 ? ["x", "log", "y"] : ["y", "disk", "x", "log"]) {
      const parent = Object.values(sources)[integerBetween(random, 0, 2)] ?? "";
      const own = unsold.splice(0, integerBetween(random, 0, 3));
      sources[name] = parent.slice(0, integerBetween(random, 0, 5)) + own.join("");
    }
    const choices = choicesFor(sources, "disk" in sources ? "ahead-of-log" : "empty");
    assert.equal(choices.length, 3);
    for (const { action, source = action === "continue" ? "log" : "disk", keeps, loses } of choices) {
      const kept = new Set(sources[source]);
      const lost = [...new Set(Object.values(sources).join(""))].filter((order) => !kept.has(order));
      const others = lost.filter((order) => /[A-Z]/.test(order)).length;
      assert.deepEqual([keeps.orders, loses], [kept.size, { orders: lost.length, others, isExact: true }]);
    }
  }
});

test("a further sale outdates every restore, but not the choice to continue", () => {
  const before = choicesFor({ log: "a", x: "ab", y: "ac" }).map(({ id }) => id);
  const lasting = choicesFor({ log: "a", x: "ab", y: "acd" }).filter(({ id }) => before.includes(id));
  assert.deepEqual(
    lasting.map(({ action }) => action),
    ["continue"],
  );
});

test("no loss is called exact while a disputed history cannot be counted", () => {
  assert.deepEqual(
    choicesFor({ log: "a", x: "ab" }).map(({ loses }) => loses.isExact),
    [false, false],
  );
});

test("a restore has a variant for each related source that has more, and names those that it does not read", () => {
  const exceeds: Record<string, string[]> = { log: [], x: ["log", "y"], y: ["log", "x"] };
  const counted = Object.entries(contentsOf({ log: "a", x: "ab", y: "ac" }));
  const { choices } = planRecovery({
    ...{ disk: "empty", log: "stopped", archive: "read", joins: true, mayCreate: true, autoRestores: true },
    histories: [history("x", "missing"), history("y", "missing")],
    contents: Object.fromEntries(
      counted.map(([name, each]) => [name, { ...each, exceeds: exceeds[name] ?? [] }]),
    ),
  });
  assert.deepEqual(
    choices.map(({ action, source = action, served = "", ignores }) => `${source}/${served}/${ignores}`),
    ["continue//x,y", "x//y", "y//x", "restore-log/x/y", "restore-log/y/x", "x/y/", "y/x/"],
  );
  assert.equal(new Set(choices.map(({ id }) => id)).size, choices.length);
});

test("a way back loses exactly the market's orders that it lacks, and changes nothing about a start", () => {
  const random = seededRandom(2);
  const prefix = (orders: string): string => orders.slice(0, integerBetween(random, 0, orders.length));
  for (let round = 0; round < 200; round++) {
    const [log, x] = ["abcd", prefix("abcd") + prefix("ef")];
    const y = prefix(round % 3 ? log : x) + prefix("ghi");
    const [kept, untilMs] = round % 2 ? [prefix(y), 1] : [y, undefined];
    const atUntil = { orders: kept.length, others: 0, atMs: 1, position: 1, nextOrder: 1 };
    const before: Facts = {
      ...{ disk: "empty", log: "stopped", archive: "read", joins: true, mayCreate: true, autoRestores: true },
      histories: [history("x", round % 5 ? "clear" : "missing")],
      contents: contentsOf({ log, x }),
      untilMs,
    };
    // The history has given up all the others before, which must not hide their orders.
    const contents = Object.entries(contentsOf({ log, x, y })).map(([name, each]) => [
      name,
      name === "y"
        ? { ...each, exceeds: ["log", "x"], ...(untilMs && { atUntil }) }
        : { ...each, givenUpBy: { y: each } },
    ]);
    const facts: Facts = {
      ...before,
      histories: [...before.histories, { ...history("y", "clear"), isRelated: true }],
      contents: Object.fromEntries(contents),
    };
    const { otherChoices: [back] = [], ...start } = planRecovery(facts);
    assert.deepEqual(start, planRecovery(before));
    const { otherChoices = [] } = planRecovery({ ...facts, undo: ["refunds, y"] });
    assert.ok(
      !otherChoices.some(({ source, served }) => source === "y" || served === "y"),
      "--undo hides it",
    );
    if (start.reason === "missing-sales") {
      assert.equal(back?.source, undefined, "missing sales are decided on first");
      continue;
    }
    const lost = [...log].filter((order) => !kept.includes(order));
    assert.deepEqual(
      [back?.served, back?.keeps.orders, back?.loses.orders],
      ["log", kept.length, lost.length],
    );
  }
});
