/** Formats the trace of a request for `watch --requests` and `demo`. This module does no I/O. */
import { awaitedElection, faultsBetween, faultsSentence, slowOrderMs } from "../../ui/model/trace.ts";
import { eventLine, eventParts, timeOfDay } from "./event-text.ts";
import { eventsOfKind, type RequestTrace } from "./request-traces.ts";

const timeWidth = 12;

function findResponse({ steps }: RequestTrace) {
  const [answer] = eventsOfKind(steps, "request-answered");
  return answer && { ...answer.event, tookMs: answer.at - (steps[0]?.at ?? 0) };
}

/**
 * Formats each step of a trace as a line, with the time since the request arrived. For a slow request, a last line
 * names the election that it waited for, and the faults that began meanwhile.
 */
export function stepLines(trace: RequestTrace, coloured: boolean): readonly string[] {
  const [received, ...steps] = trace.steps;
  const lines = steps.map((step) => {
    const sinceMs = step.at - (received?.at ?? 0);
    return eventLine(step, coloured, `${sinceMs.toFixed(1)} ms`.padStart(timeWidth));
  });
  // A slow request without intermediate steps is not treated as delayed: it may have waited on purpose, as a long poll
  // of the change feed does.
  const isDelayed = steps.length > 1 && (findResponse(trace)?.tookMs ?? 0) >= slowOrderMs;
  if (!isDelayed) return lines;
  const appendedAt = eventsOfKind(steps, "entry-appended").at(-1)?.at ?? 0;
  const note = [
    awaitedElection(trace.events.map(eventParts), received?.at ?? 0, appendedAt) ?? [],
    faultsSentence(faultsBetween(trace.events, 0, Number.POSITIVE_INFINITY)) ?? [],
  ].flat();
  return note.length === 0 ? lines : [...lines, `${" ".repeat(timeWidth)}  ${note.join(" ")}`];
}

/** Formats a trace as a heading, one line per step, and an empty line. */
export function traceLines(trace: RequestTrace, coloured: boolean): readonly string[] {
  const route = findResponse(trace)?.route ?? "a request whose answer was not seen";
  return [
    `${timeOfDay(trace.steps[0]?.at ?? 0)}  ${route}  (${trace.request})`,
    ...stepLines(trace, coloured),
    "",
  ];
}
