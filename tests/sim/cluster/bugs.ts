/** Bugs that can be planted, to measure what the simulation finds. */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { UsageError } from '@kubelab/component-base';
import type { PlantedBug } from '../testing/planted.ts';
import { CONTROLLER_GUARDS, type Edits, SCHEDULER_GUARDS } from './guards.ts';

const bugsIn = (folder: string, edits: Edits): PlantedBug[] =>
  Object.entries(edits).flatMap(([file, bugs]) =>
    Object.entries(bugs).map(([name, [from, to, seed]]) => ({
      name,
      file: folder + file,
      from,
      to,
      ...(seed && { seed }),
    })),
  );

export const GUARDS = [
  ...bugsIn('controller-manager/src/', CONTROLLER_GUARDS),
  ...bugsIn('scheduler/src/', SCHEDULER_GUARDS),
];

export const CLUSTER_BUGS = bugsIn('', {
  'client/src/informer/informer.ts': {
    'relist-misses-deletions': ['for (const key of gone)', '$& if (!BUG)', 2],
  },
  'apiserver/src/objects/objects.ts': {
    'address-taken-from-cache': [
      '].map((absent)',
      '].filter((key) => key === storeKey || !BUG).map((absent)',
      4,
    ],
  },
  'apiserver/src/subresources/binding.ts': { 'pod-bound-again': ['if (pod.spec.nodeName', '$& && !BUG', 75] },
  'scheduler/src/attempt/binding.ts': {
    'failed-binding-not-retried': ['retryAfterError(state, queued, message', 'if (!BUG) $&', 1],
  },
  'scheduler/src/shell/bind.ts': {
    'server-error-frees-room': ['error.maybeSent : isServerError(error)', '$& && !BUG', 72],
  },
  'controller-manager/src/cron-job/controller.ts': {
    'unseen-job-is-missing': ['[...cached, ...unseen]', 'unseen.length > 0 && BUG ? cached : $&', 33],
  },
  'controller-manager/src/node-ipam/controller.ts': {
    'failed-write-frees-cidr': ['inDoubt.set(name,', 'if (!BUG) $&', 63],
  },
  'kubelet/src/pods/pod-worker.ts': {
    'kubelet-deletes-by-name': [
      'const preconditions = { uid: this.uid }',
      'const preconditions = BUG ? {} : { uid: this.uid }',
    ],
  },
  'kubelet/src/pods/status-writer.ts': {
    'pod-stays-unready': ['inApi !== undefined && inApi.status !== ours.status', '$& && !BUG', 60],
  },
  'controller-manager/src/node-lifecycle/controller.ts': {
    // Only a change of readiness removes an eviction taint, so a failed write or a new leader leaves it
    // there.
    'taint-stays': [
      'const waitMs = await updateTaints(node);',
      `const isOld = readiness(node) === 'True' && lastReadiness.get(name) === 'True' && hasEvictionTaint(node);
      const waitMs = isOld && BUG ? undefined : await updateTaints(node).catch((error) => { if (!BUG) throw error; });`,
      16,
    ],
  },
  'controller-manager/src/shared/pod-condition.ts': {
    'eviction-is-forced': [
      'await client.delete(Pod, refOf(pod), ',
      'if (BUG) await client.delete(Pod, refOf(pod), { gracePeriodSeconds: 0 }); else $&',
      66,
    ],
  },
});

/** The planted bugs that are switched on, and those whose `BUG` the current run has evaluated. */
export const switches = { active: new Set<string>(), reached: new Set<string>() };

export function bugNamed(name: string): PlantedBug {
  const bug = [...CLUSTER_BUGS, ...GUARDS].find((one) => one.name === name);
  if (bug === undefined) throw new UsageError(`unknown bug "${name}"`);
  return bug;
}

/** Changes the bugs' source files as Node.js loads them. The files on disk stay as they are. */
export function plant(bugs: readonly PlantedBug[]): void {
  const isBugActive = (name: string) => switches.reached.add(name) && switches.active.has(name);
  Object.assign(globalThis, { isBugActive });
  const sources = new Map<string, string>();
  for (const { name, file, from, to } of bugs) {
    const url = new URL(`../../../packages/${file}`, import.meta.url);
    const source = sources.get(url.href) ?? readFileSync(url, 'utf8');
    if (source.split(from).length !== 2) throw new Error(`${name}: "${from}" must occur once in ${file}`);
    sources.set(url.href, source.replace(from, to.replaceAll('BUG', `isBugActive('${name}')`)));
  }
  registerHooks({
    load(url, context, next) {
      const [loaded, source] = [next(url, context), sources.get(url)];
      return source === undefined ? loaded : { ...loaded, source };
    },
  });
}
