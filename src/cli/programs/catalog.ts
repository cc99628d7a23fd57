/** The program of a catalog. */
import { startCatalog } from "../../processes/catalog/main.ts";
import { runRole } from "./run-role.ts";

runRole("catalog", startCatalog);
