/** Formats events for `watch` and the console. */
import { present } from "../../lib/assert.ts";
import type { EventKind } from "../../lib/event.ts";
import { countWithNoun, formatEntryRange } from "../../protocol/process-events.ts";
import { lookUpEventKind, type TimelineEvent } from "../../protocol/timeline.ts";
import type { Summary } from "./event-summary.ts";

type Event = TimelineEvent["event"];

const requireEventDescription = (event: Event): EventKind<object> =>
  present(lookUpEventKind(event), event.kind);

/** Returns an event's topic, or `undefined` for an unknown event from a newer version of Bazaar. */
export const eventTopic = (event: { readonly kind: string }): string | undefined =>
  lookUpEventKind(event)?.topic;

/** An event as text, without its process and time. */
const eventText = (event: Event): string => requireEventDescription(event).text(event);

/** Returns the process name and the message to print for an event, or for several combined events. */
function processAndText({ process, event, orders, by = [] }: Summary): readonly [string, string] {
  if (event.kind === "entries-committed" && orders !== undefined)
    return [process, `committed ${countWithNoun(orders, "order")} in ${formatEntryRange(event)}`];
  if (event.kind === "peer-lost" && by.length > 1)
    return [event.peer, `is unreachable: ${by.join(", ")} lost the connection to it`];
  if (event.kind === "peer-connected" && by.length > 1)
    return [event.peer, `is connected to ${by.join(", ")}`];
  return [process, eventText(event)];
}

/**
 * Returns an event's time, process, topic, tone and text as separate fields, for the timeline in the browser console.
 */
export function eventParts(summary: Summary) {
  const { at, event } = summary;
  const { topic, tone } = requireEventDescription(event);
  const [process, text] = processAndText(summary);
  return { at, process, kind: event.kind, topic, tone: tone(event), text };
}

/** Local time of day with milliseconds. */
export function timeOfDay(at: number): string {
  const date = new Date(at);
  return `${date.toTimeString().slice(0, 8)}.${String(date.getMilliseconds()).padStart(3, "0")}`;
}

const toneColours = {
  good: "\u001b[32m",
  bad: "\u001b[31m",
  notable: "\u001b[33m",
  quiet: "\u001b[2m",
};
const nameColours = ["\u001b[36m", "\u001b[35m", "\u001b[34m", "\u001b[96m", "\u001b[95m"];
const resetColour = "\u001b[0m";

function nameColour(name: string): string {
  if (!name.startsWith("order-")) return name.startsWith("catalog-") ? "\u001b[92m" : "\u001b[94m";
  return nameColours[Number(name.slice("order-".length)) % nameColours.length] ?? "";
}

const nameWidth = 10;

/** Formats an event, or several combined events, as one line without a trailing newline. */
export function eventLine(summary: Summary, coloured: boolean, time = timeOfDay(summary.at)): string {
  const { process: name, text, tone } = eventParts(summary);
  const padded = name.padEnd(nameWidth);
  if (!coloured) return `${time}  ${padded}  ${text}`;
  return `${time}  ${nameColour(name)}${padded}${resetColour}  ${toneColours[tone]}${text}${resetColour}`;
}

/** Any non-empty value of `NO_COLOR` turns colours off (https://no-color.org). */
export function useColours(stream: { readonly isTTY?: boolean }, environment: NodeJS.ProcessEnv): boolean {
  return stream.isTTY === true && (environment.NO_COLOR ?? "") === "" && environment.TERM !== "dumb";
}
