/** State that outlives a change of screen and a reload, until the browser's tab is closed. */
import { useLayoutEffect, useState } from "preact/hooks";

/** Has the current values even if the browser refuses storage. */
const values = new Map<string, unknown>();
const listeners = new Set<() => void>();

/** Call it when the market stops, because a console that keeps running may show another market next. */
export function clearTabState(): void {
  values.clear();
  try {
    sessionStorage.clear();
  } catch {
    // The browser refuses storage, so nothing was stored.
  }
}

/** A value belongs to the console's token, which is new at each start of the console. */
const storageKey = (name: string): string => `bazaar ${name} ${location.hash}`;

export function readTabState<Value>(name: string): Value | undefined {
  if (values.has(name)) return values.get(name) as Value | undefined;
  try {
    return JSON.parse(sessionStorage.getItem(storageKey(name)) ?? "null") ?? undefined;
  } catch {
    return undefined;
  }
}

export function writeTabState(name: string, value: unknown): void {
  values.set(name, value);
  try {
    sessionStorage.setItem(storageKey(name), JSON.stringify(value ?? null));
  } catch {
    // The action that produced the value has succeeded, and must not be shown as failed.
  }
  for (const listener of listeners) listener();
}

/**
 * Like `useState`, for values that JSON can hold. An action may end after its screen was left or opened again, so the
 * setter works then too, and `update` gets the value of that moment.
 */
export function useTabState<Value>(
  name: string,
): readonly [
  value: Value | undefined,
  set: (value: Value | undefined) => void,
  update: (change: (before: Value | undefined) => Value) => void,
] {
  const [, render] = useState({});
  useLayoutEffect(() => {
    const listener = (): void => render({});
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }, []);
  const set = (value: Value | undefined): void => writeTabState(name, value);
  return [readTabState(name), set, (change) => set(change(readTabState(name)))];
}
