/** Types of the market API's responses, and helpers with which screens load them. */
import { useEffect, useRef, useState } from "preact/hooks";
import type { components } from "../../client/api.generated.ts";
import { type ApiError, userFacingErrorMessage } from "../model/error-message.ts";
import type { ConsoleActions, MarketReply } from "./actions.ts";

export type Api = components["schemas"];
export type Item = Api["Item"];
export type Hold = Api["Hold"];
export type Order = Api["Order"];

/**
 * Whether a simple `delta` can adjust the item's stock. The item must not be a bundle, and all its stock must be at the
 * default location.
 */
export const hasSimpleStock = ({ uses, locations }: Item): boolean => (uses ?? locations) === undefined;

export const formatMoney = (amount: number, currency: string): string =>
  new Intl.NumberFormat("en", { style: "currency", currency }).format(amount);

/** Returns the `data` of a successful reply. For an error reply, throws an `Error` with the market's message. */
export function unwrapReply<Data>({ status, body }: MarketReply): Data {
  const { data, error } = (typeof body === "object" && body !== null ? body : {}) as {
    readonly data?: Data;
    readonly error?: ApiError;
  };
  if (data !== undefined) return data;
  throw new Error(error ? userFacingErrorMessage(error) : `The market answered with status ${status}.`);
}

export interface LoadState<Data> {
  readonly data: Data | undefined;
  readonly failure: string;
  reload(): void;
}

/**
 * A hook that calls `load` whenever `key` changes. It reloads every `everyMs`, unless the page is hidden, a load is
 * running, or a dialog is open, which would vanish with its row. The previous data stays available during a reload and
 * after a failed one, so callers should show `failure` beside it.
 */
export function useAsyncData<Data>(
  key: string,
  load: () => Promise<Data>,
  everyMs?: number,
): LoadState<Data> {
  const [version, setVersion] = useState(0);
  const [loaded, setLoaded] = useState<{ key: string; data: Data | undefined; failure: string }>();
  const reload = (): void => setVersion((now) => now + 1);
  const isLoading = useRef(false);
  // `load` is deliberately not a dependency: it is a new closure on every render. `key` identifies what it loads.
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
    const isHeld = (): boolean =>
      document.hidden || isLoading.current || !!document.querySelector("dialog[open]");
    const timer = setInterval(() => isHeld() || reload(), everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
  const isCurrent = loaded?.key === key;
  return { data: isCurrent ? loaded.data : undefined, failure: isCurrent ? loaded.failure : "", reload };
}

const loadedItemsMax = 200;

export const loadItems = async (
  actions: ConsoleActions,
  resource: string,
  consistency?: "stale",
): Promise<readonly Item[]> =>
  unwrapReply(
    await actions.market(
      "GET",
      `${resource}?limit=${loadedItemsMax}${consistency ? `&consistency=${consistency}` : ""}`,
    ),
  );
