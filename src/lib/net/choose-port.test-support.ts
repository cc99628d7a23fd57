import { integerBetween } from "../random.ts";
import { Listener } from "./listener.ts";

/**
 * A free port, for tests that must know the port before they listen on it. It is below the kernel's range for outgoing
 * connections and below the ports that markets choose, so that neither takes it in the meantime.
 */
export async function choosePort(): Promise<number> {
  const host = "127.0.0.1";
  for (let tries = 0; ; tries++) {
    const port = integerBetween(Math.random, 10_000, 19_999);
    try {
      const listener = await Listener.open({ host, port }, () => ({ frame: () => {}, closed: () => {} }));
      await listener.close();
      return port;
    } catch (error) {
      if (tries > 100) throw error;
    }
  }
}
