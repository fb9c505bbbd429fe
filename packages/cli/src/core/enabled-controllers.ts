/**
 * Tells which controllers the user's flags leave on, so that `up` does not wait for the work of the others.
 * Pure.
 */
import { splitList } from '@kubelab/component-base/ip';
import type { LabPlan } from '@kubelab/lab/plan';

/** Reports whether all of these controllers run. `names` are upstream's short names, such as `nodeipam`. */
export function runsControllers({ extraArgs }: Pick<LabPlan, 'extraArgs'>, ...names: string[]): boolean {
  const flags = extraArgs?.['controller-manager'] ?? {};
  const words = splitList(String(flags['controllers'] ?? '*')).map((word) =>
    word.replaceAll(/-controller$|(?!^)-/g, ''),
  );
  if (names.includes('nodeipam') && flags['allocate-node-cidrs'] === 'false') return false;
  return names.every((name) => !words.includes(`-${name}`) && (words.includes(name) || words.includes('*')));
}
