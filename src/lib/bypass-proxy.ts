/**
 * With `NODE_USE_ENV_PROXY=1`, Node's `fetch` sends even requests for this machine to the proxy, which cannot deliver
 * them and would see their tokens. Requests of `node:http` with an agent of their own never use the proxy.
 */

/**
 * Makes this process and its children reach loopback and `hosts` directly. `fetch` reads `no_proxy` for each request,
 * and prefers it to `NO_PROXY`. Hosts are written as in a URL.
 */
export function bypassProxy(...hosts: readonly string[]): void {
  const listed = process.env.no_proxy ?? process.env.NO_PROXY ?? "";
  // `*` means all hosts only if it stands alone.
  if (listed === "*") return;
  const all = new Set([...listed.split(","), "localhost", "127.0.0.1", "[::1]", ...hosts]);
  process.env.no_proxy = [...all].filter(Boolean).join(",");
}
