/** Answers with a page of a list whose rows the front-end works out itself, from several reads of one state. */
import { requestLimits } from "../../market/values/request-limits.ts";
import { TableReads } from "./exports/table-reads.ts";
import { failureResponder } from "./handler-failure.ts";
import { type CursorParameter, respondPage } from "./pages/next-link.ts";
import { uncachedHeaders } from "./reads/read-services.ts";
import { addPositionHeader } from "./request/http-context.ts";
import { listLimits } from "./request/limits.ts";
import { readTimedOut } from "./request/problem.ts";
import type { Call } from "./route.ts";

/** What one step of a search has found. Further rows lie beyond `next`. */
export interface SearchStep {
  readonly found: readonly { readonly row: object; readonly cursor: number }[];
  readonly next: number | undefined;
}

/** The page ends when it is full, or when it has a row and its time is over. */
export function respondCollectedPage(
  call: Call<undefined, { readonly limit?: number }>,
  cursor: CursorParameter,
  search: (reads: TableReads) => AsyncIterable<SearchStep>,
): void {
  const { context, http } = call;
  const { limit = requestLimits.pageDefault } = call.query;
  const collect = async (): Promise<void> => {
    const reads = await TableReads.open(context, http);
    const untilMs = context.now() + listLimits.continueMs;
    const found: SearchStep["found"][number][] = [];
    let next: number | undefined;
    for await (const step of search(reads)) {
      found.push(...step.found);
      if (found.length < limit && (found.length === 0 || context.now() < untilMs)) continue;
      next = found.length > limit ? found[limit - 1]?.cursor : step.next;
      break;
    }
    const page = { data: found.slice(0, limit).map(({ row }) => row), next: next?.toString() };
    const headers = addPositionHeader(uncachedHeaders(context, http, false), reads.position);
    return respondPage(http, JSON.stringify(page), headers, { cursor });
  };
  collect().catch(failureResponder(call, readTimedOut));
}
