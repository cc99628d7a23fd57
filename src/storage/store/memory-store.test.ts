import { isQuickRun } from "../../lib/depth.test-support.ts";
import { describeStoreConformance, type StoreUnderTest } from "./conformance.test-support.ts";
import { describeCopying } from "./copying.test-support.ts";
import { describeErasing } from "./erasing.test-support.ts";
import { MemoryStore } from "./memory-store.ts";

const subject: StoreUnderTest = {
  open: async () => new MemoryStore(),
  close: async () => {},
};
// Quick test runs skip this suite, because the SQLite store's tests already compare that store with the in-memory one.
if (!isQuickRun) describeStoreConformance("memory", subject);
describeCopying("memory", subject);
if (!isQuickRun) describeErasing("memory", subject);
