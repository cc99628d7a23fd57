/** Turns what Bazaar's processes do into sentences for learners. Each must be true of the picture that it is shown with. */
import type { ProcessEvent } from "../../../src/protocol/process.ts";
import { formatEntryRange } from "../../../src/protocol/process-events.ts";
import type { Input } from "../../../src/replication/raft/effect.ts";
import type { Raft } from "../../../src/replication/raft/raft.ts";
import type { ProcessName, Subject } from "../protocol.ts";
import type { BazaarReplica } from "./bazaar-replica.ts";
import { aboutMessage, type Narrate } from "./implementation.ts";

/** Tells why a replica has given up its leader or its leadership, which its events do not say. */
export function narrateRaftStep(
  name: ProcessName,
  before: BazaarReplica["core"],
  after: Raft,
  input: Input,
  say: Narrate,
): void {
  if (after.role === "leader" || after.term !== before?.term) return;
  if (before.role === "leader")
    say(`${name} has not heard from a majority for too long, so it steps down.`, { processes: [name] });
  else if (input.kind === "peer-gone" && input.peer === before.leader)
    say(
      `${name}'s connection to the leader broke. So it ${after.role === "follower" ? "shortens its election timer" : "sets its election timer to zero"}.`,
      aboutMessage(name, `order-${input.peer}` as ProcessName),
    );
}

interface EventSource {
  readonly name: ProcessName;
  readonly replica: BazaarReplica | undefined;
  /** Whether the event comes from a front-end that is giving up its leader. */
  readonly isChangingLeader: boolean;
}

/** A leader that wakes up can write an order, and learn of its successor, within one millisecond. */
function describeWrite({ name, replica }: EventSource, index: number): string | undefined {
  if (!replica?.view().entries.some((row) => row.index === index && row.kind !== "other")) return undefined;
  return replica.core?.role === "leader"
    ? `${name} writes the order to its log as entry ${index}. That takes no stock yet.`
    : `${name} wrote the order as entry ${index} while it believed that it led. Then it heard of term ${replica.core?.term}, and stepped down.`;
}

export function narrateEvent(source: EventSource, event: ProcessEvent, say: Narrate): void {
  const { name, replica } = source;
  const processes = [name];
  const aboutEntry = (index: number) => ({ processes, entry: { process: name, index } });
  switch (event.kind) {
    case "command-sent":
      return say(
        event.isRepeated
          ? `The front-end has no confirmation. It sends the order again, to ${event.to}, with the same id.`
          : `The front-end gives the order an id, and sends it to the leader, ${event.to}.`,
        aboutMessage(name, event.to as ProcessName),
      );
    case "entry-appended":
      return say(() => describeWrite(source, event.entry), aboutEntry(event.entry));
    case "entry-applied":
      say(
        `A majority of the replicas has entry ${event.entry}, so it is committed.`,
        aboutEntry(event.entry),
      );
      if (event.outcome === "replayed")
        return say(
          `${name} has already carried out an order with this id. It repeats the reply, and takes no stock.`,
          aboutEntry(event.entry),
        );
      return say(
        event.order === undefined
          ? `${name} checks the stock, finds too little, and refuses the order.`
          : `In one step, ${name} checks the stock, takes it, and records order #${event.order}.`,
        { ...aboutEntry(event.entry), part: "stock" },
      );
    case "state-changed": {
      const { state, term, leader } = event;
      // A role that ends within its millisecond is never drawn.
      const sayIfDrawn = (text: string, about: Subject = { processes }): void =>
        say(() => (replica?.core?.role === state && replica.core.term === term ? text : undefined), about);
      if (state === "leader") sayIfDrawn(`A majority elects ${name} as the leader of term ${term}.`);
      else if (state === "candidate")
        sayIfDrawn(`${name} starts term ${term} as a candidate. To lead, it needs the votes of a majority.`);
      else if (state === "pre-candidate")
        sayIfDrawn(
          `${name}'s election timer has run out. It begins a pre-vote, still in term ${term}: a new term needs a majority.`,
        );
      else if (state === "follower" && leader !== null)
        sayIfDrawn(
          `${name} now follows order-${leader}.`,
          aboutMessage(name, `order-${leader}` as ProcessName),
        );
      return;
    }
    case "suffix-truncated":
      // The picture shows the disk, where the entry stays until its replacement is written.
      return say(
        () =>
          (replica?.core?.durable ?? 0) < event.from
            ? undefined
            : `${name} discards its ${formatEntryRange(event)}, which no majority had accepted. The leader's version replaces it.`,
        { processes },
      );
    case "items-claimed":
      return say("The front-end holds back look-ups of the item that it is ordering.", {
        processes,
        part: "cache",
      });
    case "lease-lapsed":
      if (source.isChangingLeader)
        return say(
          "The front-end has lost its leader, so it gives up its lease early, and empties its cache.",
          { processes },
        );
      return say("The front-end's lease was not renewed in time, so it empties its cache.", {
        processes,
        part: "cache",
      });
    default: // Other events get no sentence.
  }
}
