/**
 * Child process of the crash test. It appends sample entries as fast as the store accepts them and prints each
 * durable index to stdout, until it is killed.
 */
import { logIndex, term } from "../../lib/units.ts";
import { sampleEntries } from "../store/sample-entries.test-support.ts";
import { openSqliteStore } from "./open-sqlite-store.ts";

const [dir = "", seed = ""] = process.argv.slice(2);
const { store } = await openSqliteStore({
  dir,
  identity: { cluster: "sample", replica: 1 },
  create: false,
  onFatal: (failure) => {
    throw failure;
  },
});
const entries = sampleEntries({ seed: Number(seed), ordersPerEntry: 3 });
// Regenerate and skip the entries that the file already has, as a replica does when it replays its log.
for (let i = 0; i < store.flushed; i++) entries.next();
let reported = -1;
for (let index = store.flushed + 1; ; index++) {
  store.append(logIndex(index), term(1), entries.next().value);
  await store.waitForCapacity();
  // Yield to the event loop, so that messages from the store's writer thread are received.
  await new Promise((resolve) => setImmediate(resolve));
  if (store.flushed !== reported) {
    reported = store.flushed;
    process.stdout.write(`${reported}\n`);
  }
}
