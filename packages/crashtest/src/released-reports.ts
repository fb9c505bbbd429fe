/** Wraps the report functions, so that they also accept the findings and reports of earlier releases. */
import type { Fault } from './core/faults/index.ts';
import { type Evidence, type Finding, summaryOf as currentSummaryOf } from './core/findings.ts';
import * as current from './core/report.ts';

interface AnyFinding extends Omit<Finding, 'also' | 'evidence'> {
  readonly also: readonly (Fault | Finding['also'][number])[];
  readonly evidence?: Evidence;
}

type AnyReport = Partial<Omit<current.Report, 'findings'>> &
  Pick<current.Report, 'trials' | 'durationMs'> & { readonly findings: readonly AnyFinding[] };

const NO_EVIDENCE: Evidence = { comparison: '', failedWrites: [], operatorLog: '', workloadLog: '' };

function asFinding(finding: AnyFinding): Finding {
  const also = finding.also.map((one) => ('fault' in one ? one : { fault: one, symptoms: finding.symptoms }));
  return { evidence: NO_EVIDENCE, ...finding, also };
}

function asReport(report: AnyReport): current.Report {
  return { intermittent: [], notes: [], warnings: [], ...report, findings: report.findings.map(asFinding) };
}

export const summaryOf = (finding: Pick<AnyFinding, 'fault' | 'symptoms' | 'evidence'>) =>
  currentSummaryOf({ evidence: NO_EVIDENCE, ...finding });
export const findingText = (finding: AnyFinding) => current.findingText(asFinding(finding));
export const diffText = (finding: AnyFinding) => current.diffText(asFinding(finding));
export const reportText = (report: AnyReport) => current.reportText(asReport(report));
export const reportJson = (report: AnyReport) => current.reportJson(asReport(report));
export const junitXml = (report: AnyReport) => current.junitXml(asReport(report));
