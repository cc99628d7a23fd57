/** The limit on this process's open files. Node raises the soft limit to the hard one when it starts. */
import { readTextFile } from "../../../lib/files/text-file.ts";

interface DiagnosticReportLimits {
  readonly userLimits?: { readonly open_files?: { readonly soft?: number | string } };
}

/** Returns the limit on open files, or `undefined` if it is unlimited or unknown. */
export function openFilesMax(): number | undefined {
  const onLinux = /^Max open files\s+(\S+)/m.exec(readTextFile("/proc/self/limits") ?? "")?.[1];
  const limit = Number(onLinux ?? readDiagnosticReportLimit());
  return Number.isSafeInteger(limit) && limit > 0 ? limit : undefined;
}

/**
 * Reads the open-file limit from Node's diagnostic report, which takes about 10 ms. Without `excludeNetwork`, creating
 * the report would also wait for DNS look-ups.
 */
function readDiagnosticReportLimit(): number | string | undefined {
  // Node's type declarations lack `excludeNetwork`.
  const report = process.report as NodeJS.ProcessReport & { excludeNetwork: boolean };
  const { excludeNetwork } = report;
  report.excludeNetwork = true;
  try {
    return (report.getReport() as DiagnosticReportLimits).userLimits?.open_files?.soft;
  } finally {
    report.excludeNetwork = excludeNetwork;
  }
}
