import type { Problem } from "../request/problem.ts";
import { time } from "./fields.ts";
import { type Reader, readValue } from "./reader.ts";

/** Turns a schema into a function that returns the parsed value or the validation problem. */
export const createParser =
  <T>(schema: Reader<T>) =>
  (value: unknown): T | Problem => {
    const read = readValue(schema, value);
    return "status" in read ? read : read.value;
  };

export const isValidTime = (text: string): boolean => "value" in readValue(time, text);
