/** A worker thread that checks whether a large market file matches the market stored in the data directory. */
import { readFile } from "node:fs/promises";
import { parentPort, workerData } from "node:worker_threads";
import type { ThreadData } from "../../lib/threads/start-thread.ts";
import { matchesStoredMarket, type StoredMarket } from "./market-comparison.ts";

const { stored, path } = (workerData as ThreadData<{ stored: StoredMarket; path: string }>).data;
// An unreadable file counts as a mismatch. The caller then reads it again, and reports the error.
const bytes = await readFile(path).catch(() => undefined);
parentPort?.postMessage(bytes !== undefined && matchesStoredMarket(stored, bytes));
