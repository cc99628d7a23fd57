/** Finds out whether parcels or money wait for staff, so that the menu can mark their screens. */
import { useEffect, useRef } from "preact/hooks";
import { useAsyncData } from "../shared/market-data.ts";
import { type Reply, type Scope, useOffice, withQuery } from "./office.ts";

/** The pause after a search, as a multiple of its duration, and at most. */
const pause = { factor: 20, msMax: 60_000 } as const;

/**
 * Whether a list has a row. It is read again after a change or a navigation. Finding no row can mean a long search, so
 * that is repeated only after a pause.
 */
function useHasRow(
  place: string,
  scopes: readonly Scope[],
  pathOf: (next: Reply<unknown>["next"]) => string,
): boolean {
  const { request, may, changes } = useOffice();
  const last = useRef({ at: 0, pauseMs: 0, place, changes });
  const { data: hasRow = false, reload } = useAsyncData("", async () => {
    last.current = { ...last.current, at: Date.now(), place, changes };
    if (!may(...scopes)) return false;
    // A page can be empty although rows follow, for example while a replica reviews old refunds after its start.
    for (let path = pathOf(undefined); ;) {
      const { data, next } = await request<readonly unknown[]>("GET", path);
      last.current.pauseMs = Math.min(pause.factor * (Date.now() - last.current.at), pause.msMax);
      if (data.length > 0 || next === undefined) return data.length > 0;
      path = pathOf(next);
    }
  });
  useEffect(() => {
    const hasChanged = changes !== last.current.changes;
    if (!hasChanged && place === last.current.place) return;
    const { at, pauseMs } = last.current;
    const timer = setTimeout(reload, hasChanged && hasRow ? 0 : at + pauseMs - Date.now());
    return () => clearTimeout(timer);
  }, [place, changes]);
  return hasRow;
}

/** Renders nothing, and reports the paths of the screens on which work waits. */
export function WaitingWork(props: { readonly place: string; report(paths: readonly string[]): void }): null {
  const { place, report } = props;
  const paths = [
    useHasRow(place, ["read", "fulfill"], (after) => withQuery("to-ship", { limit: 1, after })) && "/ship",
    useHasRow(place, ["read"], (before) => withQuery("purchases", { limit: 1, before })) && "/unsettled",
  ].filter((path) => path !== false);
  useEffect(() => report(paths), [paths.join()]);
  return null;
}
