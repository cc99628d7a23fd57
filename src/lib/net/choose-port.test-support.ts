import { internalHost, PortBlocks } from "./port-blocks.ts";

const ports = new PortBlocks(Math.random);

/**
 * A free port, for tests that must know the port before they listen on it. No market and no other test chooses it
 * until this process exits.
 */
export function choosePort(): Promise<number> {
  return ports.choose(internalHost);
}
