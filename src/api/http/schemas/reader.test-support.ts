import type { Problem } from "../request/problem.ts";
import { time } from "./fields.ts";
import { type Reader, readValue } from "./reader.ts";

/** A function that gives what the schema reads, or the problem. */
export const readerOf =
  <T>(schema: Reader<T>) =>
  (value: unknown): T | Problem => {
    const read = readValue(schema, value);
    return "status" in read ? read : read.value;
  };

export const isTime = (text: string): boolean => "value" in readValue(time, text);
