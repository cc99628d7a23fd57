/**
 * Preloaded before each test file that uses fast-check. It sets this run's seed, and the default number of generated
 * cases.
 */
import * as fc from "fast-check";
import { byDepth } from "../src/lib/depth.test-support.ts";
import { testSeed } from "./test-seed.ts";

fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: testSeed, numRuns: byDepth(25, 50, 100) });
