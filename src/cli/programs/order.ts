/** The entry point of an order replica process. */
import { startOrderReplica } from "../../processes/replica/main.ts";
import { runRole } from "./run-role.ts";

runRole("order", startOrderReplica);
