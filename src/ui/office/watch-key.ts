/**
 * Keeps asking the market whether it still accepts the page's key. Some screens send no request while they are open,
 * and would otherwise go on showing and printing their data after the key was revoked.
 */
import type { SendRequest } from "./office.ts";

const intervalMs = 2_000;

/** Returns a function that stops the checks. `request` itself must act on a refusal. */
export function watchKey(request: SendRequest): () => void {
  let isAsking = false;
  const check = (): void => {
    if (isAsking) return;
    isAsking = true;
    // A market that does not answer says nothing about the key, so an outage signs nobody out.
    void request("GET", "caller")
      .catch(() => {})
      .then(() => {
        isAsking = false;
      });
  };
  const timer = setInterval(check, intervalMs);
  // Browsers slow down or stop the timers of a tab in the background.
  document.addEventListener("visibilitychange", check);
  return () => {
    clearInterval(timer);
    document.removeEventListener("visibilitychange", check);
  };
}
