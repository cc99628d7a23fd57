/** The law of the playground: all that a view says is so in the simulator, however the run came to that moment. */
import assert from "node:assert/strict";
import { byDepth, fullTest, longTest } from "../../../src/lib/depth.test-support.ts";
import { integerBetween, type Random, seededRandom } from "../../../src/lib/random.ts";
import {
  type Action,
  itemNames,
  type PlaygroundView,
  processNames,
  type Sentence,
  type StoryName,
  type SystemView,
  seekMsMax,
  storyTitles,
} from "../protocol.ts";
import { encodeLink, runMicrosecondsMax } from "./link.ts";
import { openPlayground } from "./playground.test-support.ts";

type Ask = ReturnType<typeof openPlayground>["ask"];

const storyNames = Object.keys(storyTitles) as StoryName[];
const sentenceLengthMax = 130;
const pick = <T>(random: Random, list: readonly T[]): T =>
  list[integerBetween(random, 0, list.length - 1)] as T;

/** Plays a story, and returns the view at each sentence, at the end of each step, and at least every 100 ms. */
async function viewsOfStory(ask: Ask, story: StoryName, seed: number): Promise<readonly PlaygroundView[]> {
  const views = [await ask({ kind: "start", seed, story })];
  for (let state = "waiting"; state !== "ended"; state = views.at(-1)?.story?.state ?? "") {
    if (state === "waiting") await ask({ kind: "act", action: { kind: "next-step" } });
    views.push(await ask({ kind: "advance", ms: 100, stopsAtSentence: true }));
  }
  return views;
}

const processIn = ({ cluster }: SystemView, name = "") => cluster.processes.find((row) => row.name === name);
const hasStock = ({ stock }: SystemView, item = "", quantity = ""): boolean =>
  stock.some((row) => row.item === item && row.quantity === Number(quantity));
const hasLabel = ({ logs }: SystemView, name = "", label = ""): boolean =>
  logs.some(({ process, entries }) => process === name && entries.some((row) => row.label.startsWith(label)));

const logOf = ({ logs }: SystemView, name = "") => logs.find(({ process }) => process === name);
const rowAt = (view: SystemView, name = "", index = "") =>
  logOf(view, name)?.entries.find((row) => row.index === Number(index));
const hasOrderAt = (view: SystemView, name = "", index = ""): boolean =>
  (rowAt(view, name, index)?.kind ?? "other") !== "other";
/** Returns a check that a replica is drawn in this role and, if the sentence names one, in that term. */
const isDrawnAs =
  (role: string) =>
  (view: SystemView, name = "", term?: string): boolean => {
    const row = processIn(view, name);
    const drawn = logOf(view, name)?.isPreCandidate ? "pre-vote" : row?.state;
    return drawn === role && (term === undefined || row?.term === Number(term));
  };

type Claim = readonly [RegExp, (view: SystemView, ...groups: string[]) => boolean];

/** Whether a message is drawn: it is under way, or waits at a cut link. */
const hasMessage = ({ messages, nowMs }: SystemView, label: RegExp, from?: string, to?: string): boolean =>
  messages.some(
    (one) =>
      label.test(one.label) &&
      (one.arrivesMs ?? Infinity) > nowMs &&
      one.from === (from ?? one.from) &&
      one.to === (to ?? one.to),
  );

/** Each sentence that speaks of a message must match one of these, which look for the message. */
const speaksOfMessage = /\b(sends|asks|asked|tells|confirms its|repeats the reply|on its way)\b/;
const messageClaims: readonly Claim[] = [
  [/^The front-end .*sends .*?(order-\d)/, (view, to) => hasMessage(view, /^\d /, "frontend-1", to)],
  [/^(\S+) .* sends a copy to (order-\d)/, (view, from, to) => hasMessage(view, /^copy/, from, to)],
  [/^The front-end asks (\S+) for/, (view, to) => hasMessage(view, /^order #/, "frontend-1", to)],
  [/^(\S+) has asked for the orders/, (view, to) => hasMessage(view, /orders?$/, undefined, to)],
  [/tells the front-end to drop/, (view) => hasMessage(view, /invalidate/, undefined, "frontend-1")],
  [/^(\S+) .*tells ((?:order|catalog)-\d)/, (view, from, to) => hasMessage(view, /\d/, from, to)],
  [/^(\S+) confirms its copy/, (view, from) => hasMessage(view, /^have/, from)],
  [/^(\S+) .* repeats the reply/, (view, from) => hasMessage(view, /reply/, from)],
  [/announcement is on its way/, (view) => hasMessage(view, /leads$/, "frontend-1")],
];

/** The statements that can be compared with the view. Each check gets the groups of its pattern. */
const claims: readonly Claim[] = [
  ...messageClaims,
  [
    /^The front-end has no (?:reply|confirmation)/,
    ({ messages }) => messages.every(({ label, isLost }) => isLost || !label.includes("reply")),
  ],
  [/^(\S+) .* refuses the order/, (view, name) => logOf(view, name)?.entries.at(-1)?.isRefused === true],
  [/again, for the same order/, ({ verdict }) => verdict.text.includes("taken stock twice")],
  [/^The stock of (\w+) is (-?\d+)/, hasStock],
  [/has taken 1 (\w+) .* (\d+) left/, hasStock],
  [/^The cache says (\d+)/, ({ cache }, quantity) => cache.items[0]?.quantity === Number(quantity)],
  [/cache is empty|empties its cache/, ({ cache }) => cache.items.length === 0],
  [/^(\S+) dies/, (view, name) => processIn(view, name)?.life === "down"],
  [/^(\S+) is paused/, (view, name) => processIn(view, name)?.life === "paused"],
  [
    /elects (\S+) .* term (\d+)/,
    ({ cluster }, name, term) => cluster.leader === name && cluster.term === Number(term),
  ],
  [/^(\S+) (?:writes|wrote) the order .*?entry (\d+)/, hasOrderAt],
  [/^(\S+) writes the order/, isDrawnAs("leader")],
  [/^(\S+) discards its entr\w+ (\d+)/, (view, name, index) => !hasOrderAt(view, name, index)],
  [/^(\S+) (?:now follows|discards|.* step(?:s|ped) down)/, isDrawnAs("follower")],
  [/^(\S+)'s election timer has run out.* term (\d+)/, isDrawnAs("pre-vote")],
  [/^(\S+) starts term (\d+)/, isDrawnAs("candidate")],
  [/^(\S+)'s .* shortens its/, (view, name) => (logOf(view, name)?.electionTimer?.leftMs ?? Infinity) < 100],
  [/^(\S+)'s .* timer to zero/, isDrawnAs("pre-vote")],
  [/gives up its lease|lease was not renewed/, ({ cache }) => cache.lease?.leftMs === 0],
  [/^(\S+) has written (order #\d+)/, hasLabel],
  [/^(\S+) confirms its copy of (order #\d+)/, hasLabel],
  [/^(\S+) does not find (order #\d+)/, (view, name, label) => !hasLabel(view, name, label)],
  [
    /^Only (\S+) has “(.*)”/,
    (view, name, label) =>
      view.logs.every(({ process }) => hasLabel(view, process, label) === (process === name)),
  ],
  [
    /entry (\d+), so it is committed/,
    ({ logs }, index) =>
      logs.some(({ entries }) => entries.some((row) => row.index === Number(index) && row.isCommitted)),
  ],
  [
    /^The link between (\S+) /,
    ({ brokenLinks }, name) => brokenLinks.some(({ a, b }) => name === a || name === b),
  ],
  [/link works again|can reach each other/, ({ brokenLinks }) => brokenLinks.length === 0],
  [/is told: “(.*)”/, ({ requests }, text) => requests.some(({ answer }) => answer?.text === text)],
];

function assertSentenceFits({ text, about }: Sentence, view: SystemView): void {
  assert.ok(text.length <= sentenceLengthMax, text);
  assert.ok(about.processes.length > 0 || about.part === "verdict", text);
  for (const name of [...about.processes, ...Object.values(about.link ?? {})])
    assert.ok(processIn(view, name), text);
  const log = view.logs.find(({ process }) => process === about.entry?.process);
  if (about.entry)
    assert.ok(
      log?.entries.some(({ index }) => index === about.entry?.index),
      text,
    );
  if (about.part !== "verdict" && speaksOfMessage.test(text))
    assert.ok(
      messageClaims.some(([pattern]) => pattern.test(text)),
      text,
    );
  for (const [pattern, holds] of claims) {
    const match = pattern.exec(text);
    if (match) assert.ok(holds(view, ...match.slice(1)), `${view.title} at ${view.nowMs} ms: ${text}`);
  }
}

function drawAction(random: Random): Action {
  const target = pick(random, [...processNames, "leader", "leader"] as const);
  const item = pick(random, itemNames);
  return pick<Action>(random, [
    { kind: "buy", item, quantity: 1 },
    { kind: "buy", item: "Lamp", quantity: 2 },
    { kind: "look-up", item },
    { kind: "crowd", buyers: integerBetween(random, 0, 3) },
    { kind: pick(random, ["kill", "pause", "isolate"] as const), target },
    { kind: pick(random, ["kill", "pause", "restart", "resume"] as const), target: "leader" },
    { kind: "restart", target },
    { kind: "wipe", target: pick(random, ["order-1", "order-3", "leader"] as const) },
    { kind: "cut", a: target, b: pick(random, processNames) },
    { kind: "heal-all" },
    { kind: "heal-all" },
  ]);
}

/** Performs random actions, and returns views at different times. Each includes all the actions of its time. */
async function viewsOfFreePlay(ask: Ask, seed: number, actions: number): Promise<readonly PlaygroundView[]> {
  const random = seededRandom(seed);
  const views = [];
  for (let i = 0; i < actions; i++) {
    const action = drawAction(random);
    views.push(await ask({ kind: "act", action }).catch(unlessBusy));
    for (const msMax of [10, 30, 30, pick(random, [10, 600])]) {
      const view = await ask({ kind: "advance", ms: 0.001 + random() * msMax });
      if (msMax === 30) views.push(view);
    }
  }
  return views.filter((view) => view !== undefined);
}

function unlessBusy(error: Error): undefined {
  assert.match(error.message, /of your requests are unanswered/);
}

/** Omits the fields that describe the recorded future. */
const presentOf = ({ link: _, replay: __, reachedMs: ___, ...view }: PlaygroundView) => view;

async function seek(ask: Ask, ms: number): Promise<PlaygroundView> {
  for (;;) {
    const view = await ask({ kind: "seek", ms });
    if (view.elapsedMs >= Math.min(ms, view.reachedMs)) return view;
  }
}

longTest("the playground's views agree with the simulator", async (t) => {
  const { ask, act, play } = openPlayground(t, { hasOracle: true });

  for (const story of storyNames)
    await t.test(`at every step and sentence of the story ${story}`, async () => {
      for (let seed = 1; seed <= byDepth(1, 1, 10); seed++) {
        const views = await viewsOfStory(ask, story, seed);
        assert.ok((views.at(-1)?.elapsedMs ?? 0) < seekMsMax);
        for (const name of ["bazaar", "published"] as const)
          for (const sentence of views.at(-1)?.story?.narration[name] ?? []) {
            const view = views.find(({ elapsedMs }) => elapsedMs === sentence.atMs);
            assert.ok(view, `the playground stops at “${sentence.text}”`);
            assertSentenceFits(sentence, view[name]);
          }
      }
    });

  await t.test("in free play with kills, pauses, wipes, cuts and restarts", async () => {
    let orders = 0;
    for (let seed = 1; seed <= byDepth(1, 2, 20); seed++) {
      await (seed % 2 === 0 ? play("sold-twice", seed) : ask({ kind: "start", seed }));
      const views = await viewsOfFreePlay(ask, seed, 40);
      orders +=
        views
          .at(-1)
          ?.bazaar.logs.flatMap(({ entries }) => entries)
          .filter(({ kind }) => kind === "order").length ?? 0;
    }
    assert.ok(orders > 0);
  });

  await t.test("two wiped disks stay lost, and one is refilled", async () => {
    for (const targets of [["order-1"], ["order-1", "order-2"]] as const) {
      await ask({ kind: "start", seed: 1 });
      for (const target of targets) await act({ kind: "wipe", target });
      for (let i = 0; i < 2; i++) await ask({ kind: "advance", ms: 1_000 });
      const { logs } = (await ask({ kind: "advance", ms: 1_000 })).bazaar;
      assert.equal(logs.filter(({ hasLostLog }) => hasLostLog).length, targets.length === 2 ? 2 : 0);
    }
  });

  await t.test("an order stays in the logs while one leader follows another", async () => {
    await ask({ kind: "start", seed: 1 });
    let view = await act({ kind: "buy", item: "Lamp", quantity: 1 }, 200);
    for (let i = 0; i < 4; i++)
      view = await act({ kind: "restart", target: view.bazaar.cluster.leader as "order-1" }, 1_000);
    assert.ok(view.bazaar.cluster.term > 4);
    for (const { entries } of view.bazaar.logs) assert.ok(entries.some(({ kind }) => kind === "order"));
  });

  await t.test("seeking gives the view that playing gave, in any order", async () => {
    for (let seed = 1; seed <= byDepth(1, 1, 12); seed++) {
      const random = seededRandom(seed);
      const ofStory = await viewsOfStory(ask, storyNames[seed % storyNames.length] as StoryName, seed);
      const views = [...ofStory.slice(0, -1), ...(await viewsOfFreePlay(ask, seed, 10))];
      const end = await ask({ kind: "advance", ms: 1 });
      const stepEnds = ofStory.filter(({ story }) => story?.state === "waiting");
      for (const view of [
        ...stepEnds,
        ...Array.from({ length: byDepth(4, 6, 12) }, () => pick(random, views)),
      ]) {
        const sought = await seek(ask, view.elapsedMs);
        assert.deepEqual(presentOf(sought), presentOf(view));
        assert.deepEqual([sought.link, sought.reachedMs], [end.link, end.elapsedMs]);
      }
      assert.deepEqual(await seek(ask, Number.POSITIVE_INFINITY), end);
    }
  });

  await t.test(
    "seeking keeps the recorded future at a story's next step, and discards it at another action",
    async () => {
      const end = (await viewsOfStory(ask, "sold-twice", 1)).at(-1);
      await seek(ask, 0);
      assert.deepEqual(await act({ kind: "next-step" }, 1_000), end);
      await act({ kind: "kill", target: "leader" }, 100);
      await assert.rejects(ask({ kind: "seek", ms: Number.NaN }), /Choose 0 ms or later/);
      const { elapsedMs } = await seek(ask, (end?.elapsedMs ?? 0) + 50);
      const view = await ask({ kind: "act", action: { kind: "query" } });
      assert.deepEqual([view.reachedMs, view.replay], [elapsedMs, undefined]);
    },
  );

  await t.test("seeking simulates a bounded time for each request", async () => {
    await ask({ kind: "start", seed: 1 });
    for (let ms = 0; ms <= seekMsMax; ms += 1_000) await ask({ kind: "advance", ms: 1_000 });
    assert.equal((await ask({ kind: "seek", ms: seekMsMax + 1 })).elapsedMs, seekMsMax);
    assert.equal((await ask({ kind: "seek", ms: seekMsMax + 1 })).elapsedMs, seekMsMax + 1);
  });
});

fullTest("the clock ticks of an idle hour do not remove an order from the playground's logs", async (t) => {
  const { ask } = openPlayground(t);
  const actions = [{ atUs: 0, action: { kind: "buy", item: "Lamp", quantity: 1 } }] as const;
  const link = encodeLink("test", { seed: 1, story: undefined, actions, untilUs: runMicrosecondsMax }) ?? "";
  await ask({ kind: "open", link });
  const view = await seek(ask, Number.POSITIVE_INFINITY);
  for (const { entries } of view.bazaar.logs) assert.ok(entries.some(({ kind }) => kind === "order"));
});
