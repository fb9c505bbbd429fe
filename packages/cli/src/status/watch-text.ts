import type { WatchReport } from '@kubelab/inspect/failing-watches';
import { explainWatches, renderExplanation } from '@kubelab/inspect/why';
import type { DriverLab } from '@kubelab/lab';
import { forLab } from '../cluster/object-arguments.ts';
import { watchFields } from './watches.ts';

/** Formats the report as lines of text, for output that is mainly about something else. */
export function watchLines({ failing, unread }: WatchReport, lab: DriverLab): string[] {
  const explanations = [...explainWatches(failing, Date.now()).values()];
  return [
    ...explanations.flatMap((each) => renderExplanation(forLab(each, lab)).trimEnd().split('\n')),
    ...unread,
  ];
}

/**
 * Adds the report to an answer of `why`, which is based on objects that a failing component may not have
 * updated.
 */
export function withWatches(answer: string, isJson: boolean, report: WatchReport, lab: DriverLab): string {
  const lines = watchLines(report, lab);
  if (lines.length === 0) return answer;
  if (isJson) return `${JSON.stringify({ ...(JSON.parse(answer) as object), ...watchFields(report) })}\n`;
  return `${answer}\nThis may affect the answer:\n${lines.map((line) => `  ${line}\n`).join('')}`;
}
