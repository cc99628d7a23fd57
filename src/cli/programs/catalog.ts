/** The entry point of a catalog process. */
import { startCatalog } from "../../processes/catalog/main.ts";
import { runRole } from "./run-role.ts";

runRole("catalog", startCatalog);
