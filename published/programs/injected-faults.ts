/** Applies `bazaar cut` and `bazaar slow` to the requests and replies between tiers. */
import { FaultQueue } from "../../src/lib/net/fault-queue.ts";
import { type FaultyLink, type LinkFault, linkFaults } from "../../src/lib/net/link-faults.ts";

/**
 * Holds a message back while its link to `peer` is cut, and for the link's delay. Resolves to true when the message may
 * pass, and to false if `abandoned` resolves before that.
 */
export async function passFaults(
  peer: string,
  direction: keyof LinkFault,
  abandoned: Promise<void>,
): Promise<boolean> {
  const fault = linkFaults.faultForPeer(peer);
  if (fault === undefined) return true;
  const passed = Promise.withResolvers<boolean>();
  const queue = new FaultQueue(fault[direction], () => passed.resolve(true), linkFaults.random);
  const link: FaultyLink = { peer, setFault: (changed) => queue.setFault(changed?.[direction]) };
  linkFaults.addFaultyLink(link);
  queue.push(Buffer.alloc(0));
  const hasPassed = await Promise.race([passed.promise, abandoned.then(() => false)]);
  queue.clear();
  linkFaults.removeFaultyLink(link);
  return hasPassed;
}
