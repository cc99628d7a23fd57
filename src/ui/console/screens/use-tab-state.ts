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

/** A value belongs to the console's token, which is new at each start of the console. */
const storageKey = (name: string): string => `bazaar ${name} ${location.hash}`;

export function readTabState<Value>(name: string): Value | undefined {
  try {
    return JSON.parse(sessionStorage.getItem(storageKey(name)) ?? "null") ?? undefined;
  } catch {
    return undefined;
  }
}

export function writeTabState(name: string, value: unknown): void {
  try {
    sessionStorage.setItem(storageKey(name), JSON.stringify(value ?? null));
  } catch {
    // The action that produced the value has succeeded, and must not be shown as failed.
  }
}

/** Like `useState`, for values that JSON can hold. If the browser refuses storage, the value lasts as long as the screen. */
export function useTabState<Value>(
  name: string,
): readonly [Value | undefined, (value: Value | undefined) => void] {
  const [value, setValue] = useState(() => readTabState<Value>(name));
  const store = (next: Value | undefined): void => {
    setValue(next);
    writeTabState(name, next);
  };
  return [value, store];
}
