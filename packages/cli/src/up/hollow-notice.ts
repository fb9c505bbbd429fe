import { discoverEngine, obstacleOf, threadedObstacle } from '@kubelab/lab/docker';
import { tryNode } from '@kubelab/lab/netns';
import type { LabPlan } from '@kubelab/lab/plan';
import { realNodesAdvice } from '../core/restrictions.ts';
import { nameFlag } from '../core/text.ts';

const RULE = '!'.repeat(100);

/**
 * Formats a prominent warning about hollow nodes, because a lab with hollow nodes looks like a working
 * cluster.
 */
export function hollowAlarm(lines: readonly string[]): string {
  const alarm =
    'THE NODES ARE HOLLOW: pods are shown as Running, but no container runs and nothing responds.';
  return [RULE, ...[alarm, ...lines].map((line) => `!!  ${line}`), RULE].join('\n');
}

/**
 * Returns the warning to print at the end of the output if the lab fell back to hollow nodes, and an empty
 * string otherwise.
 */
export async function hollowNotice(plan: LabPlan): Promise<string> {
  if (plan.isFallback !== true) return '';
  const name = nameFlag(plan);
  const renew = `run "kubelab down${name}" to delete this lab, and "kubelab up${name}" to create one with real nodes.`;
  const keep = `To keep your objects, first run "kubelab export <folder>${name}" to write them as manifests.`;
  const engine = await discoverEngine();
  const docker = obstacleOf(engine) ?? (await threadedObstacle(engine));
  const netns = docker && (await tryNode());
  const lines =
    docker === undefined || netns?.ok !== false
      ? ['THIS MACHINE CAN NOW RUN REAL NODES.', `To switch, ${renew}`, keep]
      : [
          `Why: ${docker.why}; ${netns.why}.`,
          `For real nodes, ${realNodesAdvice(docker, netns)}.`,
          `Then ${renew}`,
          'Run "kubelab doctor" for details.',
        ];
  return `\n${hollowAlarm(lines)}\n`;
}
