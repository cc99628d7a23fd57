/** The program of an order replica. */
import { startOrder } from "../../processes/replica/main.ts";
import { runRole } from "./run-role.ts";

runRole("order", startOrder);
