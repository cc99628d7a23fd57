import { isQuick } from "../../lib/depth.test-support.ts";
import { describeStore, type StoreSubject } from "./conformance.test-support.ts";
import { describeCopying } from "./copying.test-support.ts";
import { describeErasing } from "./erasing.test-support.ts";
import { openMemoryStore } from "./memory-store.ts";

const subject: StoreSubject = {
  open: async () => openMemoryStore(),
  close: async () => {},
};
// Quick test runs skip this suite, because the SQLite store's tests already compare the two stores.
if (!isQuick) describeStore("memory", subject);
describeCopying("memory", subject);
if (!isQuick) describeErasing("memory", subject);
