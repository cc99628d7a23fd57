/** Finds out whether parcels or money wait for staff, so that the menu can mark their screens. */
import { useEffect, useRef } from "preact/hooks";
import { useApiList, useOffice, withQuery } from "./office.ts";

const refreshMsMin = 60_000;

/** Renders nothing. It reports the screens' paths at first, after each change, and at most once a minute on navigation. */
export function WaitingWork({
  place,
  report,
}: {
  readonly place: string;
  report(paths: readonly string[]): void;
}): null {
  const { may } = useOffice();
  const lists = Object.entries({
    "/ship": useApiList(
      (after) => (may("read", "fulfill") ? withQuery("to-ship", { limit: 1, after }) : ""),
      1,
    ),
    "/unsettled": useApiList(
      (before) => (may("read") ? withQuery("purchases", { unpaid: "true", limit: 1, before }) : ""),
      1,
    ),
  });
  const refreshedAt = useRef(Date.now());
  useEffect(() => {
    if (Date.now() - refreshedAt.current < refreshMsMin) return;
    refreshedAt.current = Date.now();
    for (const [, list] of lists) list.reload();
  }, [place]);
  const paths = lists.flatMap(([path, { data }]) => (data?.rows.length ? path : []));
  useEffect(() => report(paths), [paths.join()]);
  return null;
}
