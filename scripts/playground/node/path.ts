/** `node:path` for browsers. */
export { basename, dirname, join, resolve } from "pathe";
