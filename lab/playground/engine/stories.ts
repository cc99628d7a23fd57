/**
 * The playground's guided stories, each of which demonstrates one fault. A story runs the same script against Bazaar
 * and against the course assignment's protocol, so both get the same fault at the same step. The script narrates only
 * its own actions and observations. Each system narrates its own reactions, and the history checkers give the verdicts.
 */
import { present } from "../../../src/lib/assert.ts";
import type { ItemName, ProcessName, StoryName, StoryView, SystemName, VerdictView } from "../protocol.ts";
import { aboutMessage, type Narrate } from "./implementation.ts";
import type { PublishedDesign } from "./published.ts";
import type { SimulatedSystem } from "./system.ts";
import type { FrameDescription, Message } from "./traffic.ts";

export interface StoryContext {
  readonly system: SimulatedSystem;
  /** The replica that led when the story began. Pygmy has no leader, and its story does not use this. */
  readonly leader: ProcessName;
  /**
   * The in-flight network message that the story's fault will affect. It is undefined until the story's script has
   * found that message.
   */
  target?: Message | undefined;
  readonly say: Narrate;
}

/** A story step as a generator function. Each `yield` lets one simulated millisecond pass. */
export type StepScript = Generator<void, void, void>;

interface Step {
  readonly title: string;
  /** If true, this step's narration also includes the sentences about the front-end's cache. */
  readonly concernsCache?: true;
  play(scene: StoryContext): StepScript;
}

export interface Story extends Pick<StoryView, "introduction" | "assumption"> {
  /** The published design that runs beside Bazaar. The default is Asterix. */
  readonly design?: PublishedDesign;
  readonly steps: readonly Step[];
  /** For each simulated system, the sentences that explain a verdict of the checkers. They end the narration. */
  readonly reasons: Readonly<Record<SystemName, Partial<Record<VerdictView["kind"], readonly string[]>>>>;
}

function* wait(ms: number): StepScript {
  for (let left = ms; left > 0; left--) yield;
}

function* untilAnswered({ system }: StoryContext): StepScript {
  while (system.buyers.pending.size > 0) yield;
  // Wait until the slower follower has caught up and the request's trace is complete.
  yield* wait(110);
}

/**
 * Orders a lamp. Then advances the simulation until the first network message with this `role` (such as a reply) is
 * about halfway to its receiver.
 */
function* orderAndWaitForMessage(role: FrameDescription["role"], scene: StoryContext): StepScript {
  scene.system.act({ kind: "buy", item: "Lamp", quantity: 1 });
  while (scene.target === undefined) {
    yield;
    scene.target = scene.system.traffic.inFlight.find(({ roles }) => roles.includes(role));
  }
  yield* wait(4);
}

/** Kills a process so suddenly that its messages under way are lost. Returns those. */
function crash(system: SimulatedSystem, name: ProcessName): readonly Message[] {
  const sent = system.traffic.inFlight.filter(({ view }) => view.from === name);
  for (const { channel, payload } of sent) {
    system.traffic.breakChannel(channel);
    // The kill resets all other connections, but a simulated HTTP server forgets one as soon as it has replied.
    if (payload.kind === "http") payload.socket.destroy();
  }
  system.act({ kind: "kill", target: name });
  return sent;
}

function* crashLeader({ system, leader, say }: StoryContext): StepScript {
  const hasReplied = crash(system, leader).some(({ roles }) => roles.includes("reply"));
  say(`${leader} dies, and ${hasReplied ? "its reply is" : "its last messages are"} lost.`, {
    processes: [leader],
  });
  yield;
  say("The front-end cannot know whether the order was carried out.", { processes: ["frontend-1"] });
}

function narrateStock({ system, say }: StoryContext, item: ItemName = "Lamp"): void {
  const { implementation } = system;
  const quantity = implementation.stock().find((each) => each.item === item)?.quantity;
  const keepers = implementation.catalogs?.().map(({ process }) => process) ?? system.replicaNames;
  say(`The stock of ${item} is ${quantity}.`, { processes: keepers, part: "stock" });
}

/** Points out each order that only one replica has. */
function narrateLogs({ system, say }: StoryContext): void {
  const copies = system.replicaNames.flatMap((process) =>
    system.implementation
      .log(process)
      .entries.flatMap(({ kind, label, index }) => (kind === "order" ? { process, label, index } : [])),
  );
  for (const [label, holders] of Map.groupBy(copies, ({ label }) => label)) {
    const { process, index } = present(holders[0], "a copy");
    if (holders.length === 1)
      say(`Only ${process} has “${label}” in its log.`, { processes: [process], entry: { process, index } });
  }
}

function narrateCache({ system, say }: StoryContext): void {
  const { items, lease } = system.implementation.cache();
  const about = { processes: ["frontend-1"], part: "cache" } as const;
  if (items[0] === undefined) return say("The cache is empty.", about);
  say(`The cache says ${items[0].quantity}.`, about);
  say(
    lease
      ? `The front-end uses its cache only under a lease from the leader, which ends after ${lease.lengthMs} ms unless it is renewed.`
      : "The front-end uses that number until it is told to drop it, or for ten seconds.",
    about,
  );
}

function* lookUp(scene: StoryContext, item: ItemName = "Lamp"): StepScript {
  scene.system.act({ kind: "look-up", item });
  yield* untilAnswered(scene);
}

function* orderUntilLeaderHasWritten({ system, leader }: StoryContext): StepScript {
  system.act({ kind: "buy", item: "Lamp", quantity: 1 });
  while (!system.implementation.log(leader).entries.some(({ kind }) => kind === "order")) yield;
  yield* wait(4);
}

const retryStep: Step = { title: "The front-end tries again, with a new leader", play: untilAnswered };
const finalLookUpStep: Step = { title: "The buyer ordered 1 of 10 lamps. How many are left?", play: lookUp };

const leaderDiesStory: Story = {
  reasons: {
    bazaar: {
      holds: ["Stock is taken only when most replicas have the order, so the first attempt had no effect."],
    },
    published: {
      broken: [
        "The first leader took the stock before any other replica knew of the order, so its successor took it again.",
      ],
    },
  },
  introduction:
    "Three replicas keep a log of the orders, and one of them leads. The leader writes an order to its own disk, and dies before the others get a copy.",
  assumption: {
    isExcluded: true,
    text: "It assumes that a leader crashes only before an order, or after it has notified all replicas.",
  },
  steps: [
    {
      title: "A buyer orders a lamp, and the leader writes it down",
      play: orderUntilLeaderHasWritten,
    },
    {
      title: "The leader dies before its copies arrive",
      *play(scene) {
        yield* crashLeader(scene);
        narrateStock(scene);
      },
    },
    retryStep,
    {
      title: "The old leader starts again",
      *play(scene) {
        scene.system.act({ kind: "restart", target: scene.leader });
        scene.say(`${scene.leader} starts again, with the log on its disk.`, { processes: [scene.leader] });
        yield* wait(800);
        narrateStock(scene);
      },
    },
    finalLookUpStep,
  ],
};

const replyLostStory: Story = {
  reasons: {
    bazaar: {
      holds: [
        "Both attempts had the same id, and the id was copied with the order.",
        "So the new leader recognized the repetition.",
      ],
    },
    published: {
      broken: [
        "Without an id, the new leader could not tell a repetition from a second order, so it sold a second lamp.",
      ],
    },
  },
  introduction:
    "The leader carries out an order, and copies it to the other replicas. Then it dies, and its reply never reaches the front-end, which repeats the request.",
  assumption: {
    isExcluded: false,
    text: "Its leader may crash after it has notified all replicas. Another published system returns an error instead of repeating.",
  },
  steps: [
    {
      title: "A buyer orders a lamp, and the leader replies",
      play: (scene) => orderAndWaitForMessage("reply", scene),
    },
    { title: "The leader dies, and its reply is lost", play: crashLeader },
    retryStep,
    finalLookUpStep,
  ],
};

const invalidationLostStory: Story = {
  reasons: {
    bazaar: {
      holds: [
        "The front-end does not trust its cache for an item that it is ordering, nor after its lease has ended.",
        "So a lost message cannot leave an old number there.",
      ],
    },
    published: {
      broken: [
        "The front-end takes silence to mean that nothing has changed, so it keeps showing the old number.",
      ],
    },
  },
  introduction:
    "The front-end answers look-ups from its cache. When the stock changes, a message called an invalidation tells it to drop the old number. That message is lost.",
  assumption: {
    isExcluded: true,
    text: "It handles only crashes of order replicas. Its cache entries expire, here after ten seconds. In the toy store, another published system, they stay.",
  },
  steps: [
    {
      title: "A buyer looks up the lamps",
      *play(scene) {
        yield* lookUp(scene);
        narrateCache(scene);
      },
    },
    {
      title: "The buyer orders one, and the invalidation is sent",
      concernsCache: true,
      play: (scene) => orderAndWaitForMessage("invalidation", scene),
    },
    {
      title: "The connection fails silently, and the invalidation is lost",
      concernsCache: true,
      *play(scene) {
        const { channel, view } = present(scene.target, "the invalidation");
        const sender = view.from as ProcessName;
        scene.system.traffic.breakChannel(channel);
        scene.system.act({ kind: "cut", a: sender, b: "frontend-1" });
        scene.say(
          `The link between ${sender} and the front-end fails. Neither gets an error.`,
          aboutMessage(sender, "frontend-1"),
        );
        yield* wait(700);
        if (scene.system.buyers.pending.size > 0)
          scene.say("The order's reply has not arrived either, so the buyer still waits.", {
            processes: ["frontend-1"],
            part: "requests",
          });
        narrateCache(scene);
      },
    },
    {
      title: "A new connection replaces the broken one",
      *play(scene) {
        const { payload, view } = present(scene.target, "the invalidation");
        scene.system.act({ kind: "heal" });
        scene.say(
          "The link works again, but what was lost stays lost.",
          aboutMessage("frontend-1", view.from as ProcessName),
        );
        if (payload.kind === "bytes") payload.socket.destroy();
        yield* wait(200);
        yield* untilAnswered(scene);
        narrateStock(scene);
        narrateCache(scene);
      },
    },
    finalLookUpStep,
  ],
};

const leaderReturnsStory: Story = {
  reasons: {
    bazaar: {
      holds: [
        "A leader can take stock only if another replica agrees, and both others had already chosen a new leader.",
      ],
    },
    published: {
      broken: [
        "The catalog takes stock for any replica that asks, so the old leader carried out the order a second time.",
      ],
    },
  },
  introduction:
    "The leader freezes just before an order reaches it. The others take it for dead, and carry on. Then it wakes up, finds the order, and still believes that it leads.",
  assumption: {
    isExcluded: true,
    text: "It handles only crashes, and takes a silent leader for a dead one. Its documents name no timeout, so we chose one.",
  },
  steps: [
    {
      title: "A buyer orders a lamp, and the leader is paused",
      *play(scene) {
        yield* orderAndWaitForMessage("order", scene);
        scene.system.act({ kind: "pause", target: scene.leader });
        scene.say(`${scene.leader} is paused, so the order will wait there unread.`, {
          processes: [scene.leader],
        });
      },
    },
    retryStep,
    {
      title: "The old leader wakes up",
      *play(scene) {
        scene.system.act({ kind: "resume", target: scene.leader });
        scene.say(`${scene.leader} wakes up, and reads the order that has waited for it.`, {
          processes: [scene.leader],
        });
        yield* wait(500);
        narrateLogs(scene);
        narrateStock(scene);
      },
    },
    finalLookUpStep,
  ],
};

const orderLostStory: Story = {
  reasons: {
    bazaar: {
      holds: [
        "Bazaar confirms an order only when a majority has it.",
        "A replica that lacks such an order cannot win an election.",
      ],
    },
    published: {
      broken: [
        "The leader confirmed an order that no other replica had.",
        "Its successor has never heard of the order, although the stock was taken.",
      ],
    },
  },
  introduction:
    "The leader is cut off from the other replicas, but the front-end still reaches it. A buyer gets a confirmation. Then the replica that gave it dies.",
  assumption: {
    isExcluded: true,
    text: "It handles only crashes, and none between a leader's write and its copies. Its documents name no timeout, so we chose one.",
  },
  steps: [
    {
      title: "The leader is cut off, and a buyer orders a lamp",
      *play(scene) {
        const { system, leader, say } = scene;
        for (const follower of system.replicaNames.filter((name) => name !== leader)) {
          system.act({ kind: "cut", a: leader, b: follower });
          say(`The link between ${leader} and ${follower} fails.`, aboutMessage(leader, follower));
          yield;
        }
        yield* orderUntilLeaderHasWritten(scene);
      },
    },
    {
      title: "The buyer waits for a confirmation",
      *play(scene) {
        const { leader, say } = scene;
        say(`${leader} waits for the other replicas, but its copies do not reach them.`, {
          processes: [leader],
        });
        yield* untilAnswered(scene);
        narrateLogs(scene);
      },
    },
    {
      title: "The replica that confirmed the order dies",
      *play({ system, say }) {
        const confirmer = present(system.leader, "the leader that confirmed the order");
        crash(system, confirmer);
        say(`${confirmer} dies.`, { processes: [confirmer] });
        yield;
        system.act({ kind: "heal" });
        say("The broken links are repaired. The two replicas that still run can reach each other.", {
          processes: system.replicaNames.filter((name) => name !== confirmer),
        });
        yield* wait(800);
      },
    },
    {
      title: "The buyer asks for the order. Is it still there?",
      *play(scene) {
        scene.system.act({ kind: "query" });
        yield* untilAnswered(scene);
      },
    },
  ],
};

const soldTwiceStory: Story = {
  design: "pygmy",
  reasons: {
    bazaar: {
      holds: [
        "The log puts the two orders in sequence.",
        "Checking and taking the stock are one step, so the second order finds none.",
      ],
    },
    published: {
      broken: [
        "Checking and taking the stock are two calls.",
        "Both orders were checked before either took the vase.",
      ],
    },
  },
  introduction:
    "One vase is left, and two buyers order it at the same moment. Nothing fails. Pygmy has no leader: its two order servers and its two catalogs take requests in turn.",
  assumption: {
    isExcluded: false,
    text: "Nothing fails here. Its report neither rules out two buyers at once, nor describes a lock between the check and the update.",
  },
  steps: [
    {
      title: "Two buyers order the last vase at once",
      *play(scene) {
        const { system } = scene;
        narrateStock(scene, "Vase");
        system.act({ kind: "buy", item: "Vase", quantity: 1 });
        system.act({ kind: "buy", item: "Vase", quantity: 1 });
        while (!system.traffic.inFlight.some(({ roles }) => roles.includes("order"))) yield;
        yield* wait(4);
      },
    },
    {
      title: "The shop checks the stock, and answers both",
      *play(scene) {
        yield* untilAnswered(scene);
        narrateStock(scene, "Vase");
      },
    },
    { title: "There was 1 vase. How many are left?", play: (scene) => lookUp(scene, "Vase") },
  ],
};

export const stories: Readonly<Record<StoryName, Story>> = {
  "order-lost": orderLostStory,
  "sold-twice": soldTwiceStory,
  "leader-dies": leaderDiesStory,
  "reply-lost": replyLostStory,
  "invalidation-lost": invalidationLostStory,
  "leader-returns": leaderReturnsStory,
};
