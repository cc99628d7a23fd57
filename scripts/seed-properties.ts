/** Loaded before a test file with properties: gives them the seed of this run, and their default number of cases. */
import fc from "fast-check";
import { byDepth } from "../src/lib/depth.test-support.ts";
import { testSeed } from "./test-seed.ts";

fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: testSeed, numRuns: byDepth(25, 100) });
