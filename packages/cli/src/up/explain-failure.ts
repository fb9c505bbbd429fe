import type { OpenLab } from '@kubelab/lab';
import { readableLine } from '@kubelab/lab/plan';
import type { FailingMembers } from '../cluster/failing.ts';
import { nameFlag } from '../core/text.ts';
import { judge } from '../doctor/core/judge.ts';
import { renderRows } from '../doctor/core/render.ts';
import { gatherFacts } from '../doctor/gather.ts';

const LINES_SHOWN = 12;

/**
 * Explains a failed start by showing the end of the failed member's log and the problems that `doctor` finds.
 */
export async function explainFailure(lab: OpenLab, failing: FailingMembers): Promise<string> {
  // Ignore errors from these diagnostics. They can fail for the same reason as the startup, and must not hide
  // the original error.
  const parts = await Promise.allSettled([memberLines(lab, failing), machineRows(lab)]);
  return parts.map((part) => (part.status === 'fulfilled' ? part.value : '')).join('');
}

async function memberLines(lab: OpenLab, failing: FailingMembers): Promise<string> {
  const member = await failing.suspect();
  if (member === undefined) return '';
  const lines = (await lab.driver.lastLines(lab, member)).filter((line) => line.trim() !== '');
  if (lines.length === 0) return '';
  const title = `Last log lines of ${member.name} (run "kubelab logs ${member.name}${nameFlag(lab.plan)}" for the full log):`;
  return ['', title, ...lines.slice(-LINES_SHOWN).map((line) => `  ${readableLine(line)}`), ''].join('\n');
}

async function machineRows({ folder, plan }: OpenLab): Promise<string> {
  const rows = judge(await gatherFacts({ folder, plan, driver: plan.driver }));
  const matter = rows
    .filter(({ level }) => level === 'wrong' || level === 'warning')
    // Drop fixes that suggest `kubelab up` flags, because a caller of `kubelab kind` cannot use them.
    .map(({ mend = '', ...row }) =>
      mend === '' || (plan.kindCluster !== undefined && mend.includes('"kubelab up'))
        ? row
        : { ...row, mend },
    );
  const text = matter.length === 0 ? 'found no problems on this machine.\n' : `finds:\n${renderRows(matter)}`;
  return `\n"kubelab doctor" ${text}\n`;
}
