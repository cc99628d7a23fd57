/**
 * The checks for the lessons of docs/course, starting with lesson 1. Each lesson can be done independently of the
 * others.
 */

import { commandToType } from "../../src/lib/command-to-type.ts";
import { compareStates, replicaHashesOf } from "../../src/processes/replica/state-comparison.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import { countWithNoun, formatEntryRange } from "../../src/protocol/process-events.ts";
import { type Lesson, marketStep, processNames, readerStep, repeatsOf, requestsAfter } from "./lesson.ts";

/**
 * Kills count as simultaneous if they are at most this far apart. `kill all` is fast enough. Separate kill commands are
 * too slow: the first replica would restart before the last is killed.
 */
const simultaneousKillMs = 1_000;

const needsThreeReplicas = (cluster: ClusterStatus): string | undefined =>
  processNames(cluster, "order").length < 3
    ? `This lesson needs three order replicas. Add one: ${commandToType("member")} add`
    : undefined;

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
      const replicas = processNames(cluster, "order");
      const kills = events.allAfter(at, "process-killed");
      const killed = kills.find((first) => {
        const atOnce = kills.filter((each) => each.at >= first.at && each.at < first.at + simultaneousKillMs);
        return (
          replicas.includes(first.process) &&
          replicas.every((name) => atOnce.some(({ process }) => process === name))
        );
      });
      return [
        readerStep(
          killed,
          () => `After it, ${replicas.join(", ")} were killed at once.`,
          `Kill everything at once: ${commandToType("kill")} all`,
        ),
        marketStep(
          events.nextElection(killed?.at),
          ({ process, event }) =>
            `${process} was elected in term ${event.term}, and the log still has order ${outcome.order}.`,
          "Nobody leads yet.",
        ),
      ];
    },
  },
  {
    title: "The same order, 21 times",
    page: "2-same-order.md",
    steps: (order, { events, requests }) => {
      const killed = events.nextLeaderKill(order.at);
      const repeats = repeatsOf(order, requestsAfter(killed, requests));
      return [
        leaderKillStep(killed),
        readerStep(
          repeats[0],
          () =>
            `After that, the log has the same request ${countWithNoun(repeats.length, "more time")}, always with the first answer.`,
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
      const ofItem = requests.filter((each) => each.item === item);
      const sold = ofItem.filter(({ outcome }) => outcome.kind === "placed");
      const tooLate = ofItem.filter(({ outcome }) => outcome.kind === "sold-out");
      const units = sold.reduce((sum, { quantity }) => sum + quantity, 0);
      return [
        leaderKillStep(killed),
        readerStep(
          requestsAfter(killed, tooLate)[0],
          () =>
            `In this lesson, ${countWithNoun(sold.length, "order")} took ${units} ${item}, and ${tooLate.length} found too few left.`,
          `Order more ${item} than there is.`,
        ),
      ];
    },
  },
  {
    title: "A front-end oversleeps",
    page: "4-front-end-oversleeps.md",
    obstacle: (cluster) =>
      processNames(cluster, "frontend").length < 2
        ? `This lesson needs two front-ends. Stop the market with Ctrl-C, and start it again: ${commandToType("up")} --frontends 2`
        : undefined,
    steps: ({ at }, { events, cluster }) => {
      const { rows } = events.stateBefore(at);
      const name = processNames(cluster, "frontend").find((each) => rows[each]?.life === "paused");
      const resumed = events.firstAfter(at, "process-resumed", ({ process }) => process === name);
      return [
        readerStep(
          name,
          () => `${name} was paused at that time.`,
          `Pause a front-end, then order: ${commandToType("pause")} frontend-1`,
        ),
        readerStep(resumed, () => `${name} was resumed.`, `Let it go on: ${commandToType("resume")} ${name}`),
        marketStep(
          events.firstAfter(resumed?.at, "lease-granted", ({ event }) => event.holder === name),
          ({ process }) => `${process} granted ${name} a new lease for its cache.`,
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
        .filter(({ event }) => event.term === election?.event.term && event.to === election.event.leader)
        .map(({ process }) => process);
      const [later] = requests.flatMap(({ outcome, term }) => {
        const leader = election && term >= election.event.term && events.electionOf(term)?.process;
        return leader && outcome.kind === "placed" ? [{ leader, term, order: outcome.order }] : [];
      });
      return [
        leaderKillStep(killed),
        marketStep(
          election,
          ({ at: won, process, event }) =>
            `${process} was elected in term ${event.term}, ${Math.round(won - (killed?.at ?? won))} ms later, with the votes of ${[...new Set([process, ...voters])].join(", ")}.`,
          "Nobody was elected yet.",
        ),
        readerStep(
          later,
          ({ leader, term, order }) => `${leader}, the leader of term ${term}, took order ${order}.`,
          "Order once more, with the same command.",
        ),
      ];
    },
  },
  {
    title: "A leader whom nobody hears",
    page: "6-leader-whom-nobody-hears.md",
    obstacle: needsThreeReplicas,
    steps: ({ at, term }, { events }) => {
      const leader = events.electionOf(term)?.process;
      const cutOff = events
        .stateBefore(at)
        .links.cuts.flatMap(({ from, to }) => (from === leader ? [to] : to === leader ? [from] : []));
      const cut = events.lastBefore(at, "link-cut", ({ at: cutAt, process, event: { peer } }) => {
        const ends = [process, peer];
        return ends.includes(leader ?? "") && ends.includes(events.leaderBefore(cutAt) ?? "");
      });
      const old = cut && cutOff.find((name) => name === events.leaderBefore(cut.at));
      const isOld = ({ process }: { readonly process: string }): boolean => process === old;
      const healed = events.firstAfter(at, "links-healed", isOld);
      const changes = events.allAfter(healed?.at, "state-changed").filter(isOld);
      const index = changes.findIndex(({ event }) => event.state === "follower" && event.leader !== null);
      const untilMs = changes[index + 1]?.at ?? Number.POSITIVE_INFINITY;
      const dropped = events.firstAfter(
        healed?.at,
        "suffix-truncated",
        (each) => isOld(each) && each.at < untilMs,
      );
      return [
        readerStep(
          old,
          () => `${leader}, the leader of term ${term}, took it while the former leader ${old} was cut off.`,
          `Cut the leader off from the others, then order: ${commandToType("cut")} leader followers`,
        ),
        readerStep(healed, () => "The network was healed.", `Heal the network: ${commandToType("heal")}`),
        marketStep(
          changes[index],
          ({ event }) =>
            `${old} followed order-${event.leader} in term ${event.term}${dropped ? `, and discarded its ${formatEntryRange(dropped.event)}` : ""}.`,
          `${old} does not follow the new leader yet.`,
        ),
      ];
    },
  },
  {
    title: "No, and I do not know",
    page: "7-i-do-not-know.md",
    obstacle: needsThreeReplicas,
    steps: (order, { events, requests }) => {
      const unknown = events.firstAfter(order.at, "orders-failed", ({ event }) => event.unknown > 0);
      const [repeat] = repeatsOf(order, requestsAfter(unknown, requests));
      return [
        readerStep(
          unknown,
          ({ process }) => `After that, ${process} answered an order with 504: its outcome is unknown.`,
          `Let the answer be lost: ${commandToType("cut")} all frontends --one-way, then order, and wait ten seconds`,
        ),
        readerStep(
          repeat,
          () => `Then the request of order ${order.outcome.order} came again, and was not carried out twice.`,
          "Heal the network, and send the order again with the same Idempotency-Key.",
        ),
        readerStep(
          events.firstAfter(repeat?.at, "orders-failed", ({ event }) => event.unavailable > 0),
          ({ process }) => `Later, ${process} answered an order with 503: certainly not carried out.`,
          `Leave the leader without a majority, then order: ${commandToType("kill")} followers --stay-down`,
        ),
      ];
    },
  },
  {
    title: "A disk is gone",
    page: "8-disk-is-gone.md",
    obstacle: needsThreeReplicas,
    steps: ({ at }, { events, cluster }) => {
      const lost = events.firstAfter(at, "recovery-started", ({ event }) => event.what === "log");
      const name = lost?.process;
      const recovered = events.firstAfter(lost?.at, "recovery-finished", ({ process, event }) => {
        return process === name && event.what === "log";
      });
      const vote = events.firstAfter(lost?.at, "vote-granted", ({ process }) => process === name);
      const compared = compareStates(
        processNames(cluster, "order"),
        cluster.processes.flatMap(replicaHashesOf),
      );
      return [
        readerStep(
          lost,
          () => `After it, ${name} started without its log.`,
          `Take a replica's disk away: ${commandToType("kill")} order-1 --stay-down, delete data/order-1, then start it`,
        ),
        marketStep(
          vote && recovered && vote.at < recovered.at ? undefined : recovered,
          ({ at: whole }) =>
            `${name} had its log again ${Math.round(whole - (lost?.at ?? whole))} ms later, and cast no vote meanwhile.`,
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
