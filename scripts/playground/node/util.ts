/** A browser replacement for the part of `node:util` that the simulator's checkers use. */
export { dequal as isDeepStrictEqual } from "dequal";
