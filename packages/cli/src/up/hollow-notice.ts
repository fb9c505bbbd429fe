import { discoverEngine, obstacleOf } from '@kubelab/lab/docker';
import { checkKernel, probeNetns } from '@kubelab/lab/netns';
import type { LabPlan } from '@kubelab/lab/plan';
import { nameFlag } from '../core/text.ts';

const RULE = '!'.repeat(100);

/** Frames the news that nodes are hollow, because such a lab looks like one that works. */
export function hollowAlarm(lines: readonly string[]): string {
  const alarm =
    'THE NODES ARE HOLLOW: pods are shown as Running, but no container runs and nothing responds.';
  return [RULE, ...[alarm, ...lines].map((line) => `!!  ${line}`), RULE].join('\n');
}

/** The last words of a start: nothing, unless the lab has hollow nodes that nobody asked for. */
export async function hollowNotice(plan: LabPlan): Promise<string> {
  if (plan.isFallback !== true) return '';
  const name = nameFlag(plan);
  const renew = `run "kubelab down${name}" to delete this lab, and "kubelab up${name}" to create one with real nodes.`;
  const keep = `To keep your objects, first run "kubelab export <folder>${name}" to write them as manifests.`;
  const docker = obstacleOf(await discoverEngine());
  const isPossible = docker === undefined || ((await probeNetns()).ok && (await checkKernel()).ok);
  const lines = isPossible
    ? ['THIS MACHINE CAN NOW RUN REAL NODES.', `To switch, ${renew}`, keep]
    : [
        `Why: ${docker.why}.`,
        `For real nodes, ${docker.mend}.`,
        `Then ${renew}`,
        'Run "kubelab doctor" for details.',
      ];
  return `\n${hollowAlarm(lines)}\n`;
}
