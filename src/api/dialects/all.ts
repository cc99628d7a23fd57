import type { DialectName } from "../../protocol/dialects.ts";
import { asterix } from "./asterix.ts";
import type { Dialect } from "./dialect.ts";
import { flask } from "./flask.ts";
import { pygmy } from "./pygmy.ts";
import { toystore } from "./toystore.ts";

export const dialects: Readonly<Record<DialectName, Dialect>> = { asterix, toystore, pygmy, flask };
