/**
 * The seed of all tests that choose their cases by chance. It is fixed, so a failure recurs until its cause is fixed.
 * `BAZAAR_TEST_SEED` sets another one; `npm run prove` draws a new one for every run.
 */
export const testSeed = Number(process.env.BAZAAR_TEST_SEED ?? 1);
