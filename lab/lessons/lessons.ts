/**
 * The checks for the lessons of docs/course, starting with lesson 1. Each lesson can be done independently of the
 * others.
 */

import { commandToType } from "../../src/lib/command-to-type.ts";
import { compareStates, replicaHashesOf } from "../../src/processes/replica/state-comparison.ts";
import { formatEntryRange } from "../../src/protocol/process-events.ts";
import { type Lesson, marketStep, readerStep, replicaNames, requestsAfter } from "./lesson.ts";

/**
 * Kills count as simultaneous if they are at most this far apart. `kill all` is fast enough. Separate kill commands are
 * too slow: the first replica would restart before the last is killed.
 */
const simultaneousKillMs = 1_000;

/**
 * In one lesson, the reader's order gets a 504 and is retried. This is how far before the order's log entry to look for
 * that 504. The 504 comes first if only the retry reached the log.
 */
const retryLookBackMs = 10 * 60_000;

const leaderKillStep = (killed: { readonly process: string } | undefined) =>
  readerStep(
    killed,
    ({ process }) => `${process}, which led, was killed.`,
    `Kill the leader: ${commandToType("kill")} leader`,
  );

/** The `reference` of the orders that belong to a lesson. */
export const referenceOf = (lesson: Lesson): string => `lesson-${lessons.indexOf(lesson) + 1}`;

export const lessons: readonly Lesson[] = [
  {
    title: "Everything dies",
    page: "1-everything-dies.md",
    steps: ({ at, outcome }, { events, cluster }) => {
      const replicas = replicaNames(cluster);
      const kills = events.allAfter(at, "process-killed");
      const killed = kills.find((first) => {
        const atOnce = kills.filter((each) => each.at >= first.at && each.at < first.at + simultaneousKillMs);
        return replicas.every((name) => atOnce.some(({ process }) => process === name));
      });
      return [
        readerStep(
          killed,
          () => `After it ${replicas.join(", ")} were killed at once: nobody was left who remembered it.`,
          `Kill everything at once: ${commandToType("kill")} all`,
        ),
        marketStep(
          events.nextElection(killed?.at),
          ({ process, event }) =>
            `${process} leads in term ${event.term}, and order ${outcome.order} is in its log.`,
          "Nobody leads yet.",
        ),
      ];
    },
  },
  {
    title: "The same order, 21 times",
    page: "2-same-order.md",
    steps: ({ at, id }, { events, requests }) => {
      const killed = events.nextLeaderKill(at);
      const again = requestsAfter(killed, requests).filter((each) => each.id === id);
      return [
        leaderKillStep(killed),
        readerStep(
          again.length > 0 ? again.length : undefined,
          (times) => `It was sent ${times} more times under its key, and each time got the first answer.`,
          "Send the same order again, with the same Idempotency-Key.",
        ),
      ];
    },
  },
  {
    title: "Ten seats, 31 buyers",
    page: "3-ten-seats.md",
    steps: ({ at, item }, { events, requests }) => {
      const killed = events.nextLeaderKill(at);
      const requested = requests.filter((each) => each.item === item && each.outcome.kind !== "refused");
      const sold = requested.flatMap(({ outcome, quantity }) =>
        outcome.kind === "placed" ? [quantity] : [],
      );
      const units = sold.reduce((sum, quantity) => sum + quantity, 0);
      const tooLate = requestsAfter(killed, requested).find(({ outcome }) => outcome.kind === "sold-out");
      return [
        readerStep(
          killed,
          ({ process }) => `${process}, which led, was killed while ${item} was on sale.`,
          `Kill the leader during the sale: ${commandToType("kill")} leader`,
        ),
        readerStep(
          tooLate,
          () =>
            `${requested.length} orders came: ${sold.length} took ${units} ${item}, and the others were refused.`,
          `Order more ${item} than there is.`,
        ),
      ];
    },
  },
  {
    title: "A front-end oversleeps",
    page: "4-front-end-oversleeps.md",
    steps: ({ at }, { events, cluster }) => {
      const frontends = cluster.processes.filter(({ role }) => role === "frontend");
      const paused = events.lastBefore(at, "process-paused", ({ process }) =>
        process.startsWith("frontend-"),
      );
      const name = paused?.process;
      const resumed = events.firstAfter(paused?.at, "process-resumed", ({ process }) => process === name);
      const slept = paused !== undefined && (resumed === undefined || resumed.at > at) ? paused : undefined;
      return [
        readerStep(
          slept,
          () => `${name} stood still meanwhile, with the old stock in its cache.`,
          frontends.length === 1
            ? `It takes two front-ends: stop the market with Ctrl-C, and ${commandToType("up")} --frontends 2`
            : `Pause a front-end, then order: ${commandToType("pause")} frontend-1`,
        ),
        readerStep(resumed, () => `${name} went on.`, `Let it go on: ${commandToType("resume")} ${name}`),
        marketStep(
          events.firstAfter(resumed?.at, "lease-granted", ({ event }) => event.holder === name),
          () => `${name} dropped its cache, and has a new lease: it shows nothing older than this order.`,
          `${name} has no new lease yet.`,
        ),
      ];
    },
  },
  {
    title: "The leader dies",
    page: "5-leader-dies.md",
    steps: ({ at }, { events, requests }) => {
      const killed = events.nextLeaderKill(at);
      const election = events.nextElection(killed?.at);
      const voters = events
        .allAfter(killed?.at, "vote-granted")
        .filter(({ event }) => event.term === election?.event.term)
        .map(({ process }) => process);
      return [
        leaderKillStep(killed),
        marketStep(
          election,
          ({ at: won, process, event }) =>
            `${process} leads in term ${event.term}, ${Math.round(won - (killed?.at ?? won))} ms later, by the votes of ${[process, ...voters].join(", ")}.`,
          "Nobody was elected yet.",
        ),
        readerStep(
          requestsAfter(election, requests).find(({ outcome }) => outcome.kind === "placed"),
          () => "The new leader carried out another order of yours.",
          "Order once more, with the same command.",
        ),
      ];
    },
  },
  {
    title: "A leader whom nobody hears",
    page: "6-leader-whom-nobody-hears.md",
    steps: ({ at }, { events }) => {
      const election = events.electionBefore(at);
      const cut = events.lastBefore(at, "link-cut", ({ at: cutAt, process, event: { peer } }) => {
        const led = events.electionBefore(cutAt)?.process;
        return (led === process || led === peer) && peer.startsWith("order-") && led !== election?.process;
      });
      const old = cut && events.electionBefore(cut.at);
      const healed = events.firstAfter(cut?.at, "links-healed", ({ process }) => process === old?.process);
      const alone = healed !== undefined && healed.at < at ? undefined : old;
      const follows = events.firstAfter(healed?.at, "state-changed", ({ process, event }) => {
        return process === old?.process && event.state === "follower" && event.leader !== null;
      });
      const dropped = events.firstAfter(
        healed?.at,
        "suffix-truncated",
        ({ process }) => process === old?.process,
      );
      return [
        readerStep(
          alone,
          ({ process, event }) =>
            `${election?.process} carried it out, elected in term ${election?.event.term}, while ${process}, the leader of term ${event.term}, was cut off.`,
          `Cut the leader off from the others, then order: ${commandToType("cut")} leader followers`,
        ),
        readerStep(healed, () => "The network was healed.", `Heal the network: ${commandToType("heal")}`),
        marketStep(
          follows,
          ({ process, event }) => {
            const what = dropped ? `${formatEntryRange(dropped.event)}, which it alone had` : "nothing";
            return `${process} follows order-${event.leader} now, and dropped ${what}.`;
          },
          `${old?.process} does not follow the new leader yet.`,
        ),
      ];
    },
  },
  {
    title: "No, and I do not know",
    page: "7-i-do-not-know.md",
    steps: ({ at, id }, { events, requests }) => {
      const unknown = events.firstAfter(
        at - retryLookBackMs,
        "orders-failed",
        ({ event }) => event.unknown > 0,
      );
      const again = requestsAfter(unknown, requests).find((each) => each.id === id);
      return [
        readerStep(
          unknown,
          ({ process }) => `Its client got a 504 from ${process}: the outcome is unknown.`,
          `Let the answer be lost: ${commandToType("cut")} all frontends --one-way, then order, and wait ten seconds`,
        ),
        readerStep(
          again,
          ({ outcome }) =>
            `Sent again under its key, it was answered: it had${outcome.kind === "repeated" ? "" : " not"} been carried out.`,
          "Heal the network, and send the order again with the same Idempotency-Key.",
        ),
        readerStep(
          events.firstAfter(unknown?.at, "orders-failed", ({ event }) => event.unavailable > 0),
          () => "Another order got a 503: certainly not carried out.",
          `Leave the leader without a majority, then order: ${commandToType("kill")} followers --stay-down`,
        ),
      ];
    },
  },
  {
    title: "A disk is gone",
    page: "8-disk-is-gone.md",
    steps: ({ at }, { events, cluster }) => {
      const lost = events.firstAfter(at, "recovery-started", ({ event }) => event.what === "log");
      const name = lost?.process;
      const recovered = events.firstAfter(lost?.at, "recovery-finished", ({ process, event }) => {
        return process === name && event.what === "log";
      });
      const compared = compareStates(replicaNames(cluster), cluster.processes.flatMap(replicaHashesOf));
      return [
        readerStep(
          lost,
          () => `After it ${name} began with an empty disk.`,
          `Take a replica's disk away: ${commandToType("kill")} order-1 --stay-down, delete data/order-1, then start it`,
        ),
        marketStep(
          recovered,
          ({ at: whole }) =>
            `${name} had its log again ${Math.round(whole - (lost?.at ?? whole))} ms later, and counts in majorities.`,
          `${name} is still recovering; \`status\` says what it waits for.`,
        ),
        marketStep(
          recovered && compared.kind === "equal" ? compared : undefined,
          ({ position, hash }) => `All replicas have the state ${hash.slice(0, 8)} at position ${position}.`,
          "The replicas were not yet seen at one position.",
        ),
      ];
    },
  },
];
