import { internalHost, PortAllocator } from "./port-blocks.ts";

const portAllocator = new PortAllocator(Math.random);

/**
 * Returns a free port, for tests that must know the port before they listen on it. The port stays reserved, so no
 * market and no other test picks it until this process exits.
 */
export function choosePort(): Promise<number> {
  return portAllocator.choose(internalHost);
}
