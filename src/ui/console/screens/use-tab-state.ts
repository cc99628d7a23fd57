/** State that outlives a change of screen and a reload, until the browser's tab is closed. */
import { useState } from "preact/hooks";

/** Call it when the market stops, because a console that keeps running may show another market next. */
export function clearTabState(): void {
  try {
    sessionStorage.clear();
  } catch {
    // The browser refuses storage, so nothing was stored.
  }
}

/**
 * Like `useState`, for values that JSON can hold. A value belongs to the console's token, which is new at each
 * start of the console. If the browser refuses storage, the value lasts as long as the screen.
 */
export function useTabState<Value>(
  name: string,
): readonly [Value | undefined, (value: Value | undefined) => void] {
  const key = `bazaar ${name} ${location.hash}`;
  const [value, setValue] = useState((): Value | undefined => {
    try {
      return JSON.parse(sessionStorage.getItem(key) ?? "null") ?? undefined;
    } catch {
      return undefined;
    }
  });
  const store = (next: Value | undefined): void => {
    setValue(next);
    try {
      sessionStorage.setItem(key, JSON.stringify(next ?? null));
    } catch {
      // The action that produced the value has succeeded, and must not be shown as failed.
    }
  };
  return [value, store];
}
