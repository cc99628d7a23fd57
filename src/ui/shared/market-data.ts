/** What the market's API returns, and how screens load it. */
import { useEffect, useRef, useState } from "preact/hooks";
import type { components } from "../../client/api.generated.ts";
import { type ApiError, plainMessage } from "../model/plain-message.ts";
import type { Actions, MarketReply } from "./actions.ts";

export type Api = components["schemas"];
export type Item = Api["Item"];
export type Hold = Api["Hold"];
export type Order = Api["Order"];

/** Whether `quantity` is the item's own stock at `default`, which is what a change without a location concerns. */
export const hasOneStock = ({ uses, locations }: Item): boolean => (uses ?? locations) === undefined;

export const money = (amount: number, currency: string): string =>
  new Intl.NumberFormat("en", { style: "currency", currency }).format(amount);

/** The `data` of a reply. Throws an `Error` with the market's message if it is an error. */
export function dataOf<Data>({ status, body }: MarketReply): Data {
  const { data, error } = (typeof body === "object" && body !== null ? body : {}) as {
    readonly data?: Data;
    readonly error?: ApiError;
  };
  if (data !== undefined) return data;
  throw new Error(error ? plainMessage(error) : `The market answered with status ${status}.`);
}

export interface Loaded<Data> {
  readonly data: Data | undefined;
  readonly failure: string;
  reload(): void;
}

/**
 * Calls `load` when `key` changes, and again every `everyMs` while the page is visible and nothing is being loaded. Keeps
 * the last data meanwhile, also after a failure: show `failure` with it.
 */
export function useLoaded<Data>(key: string, load: () => Promise<Data>, everyMs?: number): Loaded<Data> {
  const [version, setVersion] = useState(0);
  const [loaded, setLoaded] = useState<{ key: string; data: Data | undefined; failure: string }>();
  const reload = (): void => setVersion((now) => now + 1);
  const isLoading = useRef(false);
  // `load` is a new function at each call, and `key` says when it differs.
  useEffect(() => {
    let isWanted = true;
    isLoading.current = true;
    load().then(
      (data) => {
        if (!isWanted) return;
        isLoading.current = false;
        setLoaded({ key, data, failure: "" });
      },
      (error: unknown) => {
        if (!isWanted) return;
        isLoading.current = false;
        const failure = error instanceof Error ? error.message : String(error);
        setLoaded((before) => ({ key, data: before?.key === key ? before.data : undefined, failure }));
      },
    );
    return () => {
      isWanted = false;
    };
  }, [key, version]);
  useEffect(() => {
    if (everyMs === undefined) return;
    const timer = setInterval(() => document.hidden || isLoading.current || reload(), everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
  const isCurrent = loaded?.key === key;
  return { data: isCurrent ? loaded.data : undefined, failure: isCurrent ? loaded.failure : "", reload };
}

const pageItems = 200;

export const loadItems = async (actions: Actions, resource: string): Promise<readonly Item[]> =>
  dataOf(await actions.market("GET", `${resource}?limit=${pageItems}`));
