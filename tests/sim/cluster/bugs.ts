/** Bugs that the simulation must find when they are planted, one at a time. */
import { registerHooks } from 'node:module';
import { UsageError } from '@kubelab/component-base';
import type { PlantedBug } from '../testing/planted.ts';

interface ClusterBug extends PlantedBug {
  /** True if no seed is known to find the bug, so that no test demands it. */
  readonly isMissed?: boolean;
}

export const CLUSTER_BUGS: readonly ClusterBug[] = [
  {
    name: 'relist-misses-deletions',
    seed: 4,
    file: 'client/src/informer/informer.ts',
    from: 'for (const key of gone) this.#removeKey(key);',
    to: '',
  },
  {
    name: 'address-taken-from-cache',
    seed: 15,
    file: 'apiserver/src/objects/objects.ts',
    from: '[storeKey, ...claims.map((claim) => claim.key)].map((absent)',
    to: '[storeKey].map((absent)',
  },
  {
    name: 'pod-bound-again',
    seed: 27,
    file: 'apiserver/src/subresources/binding.ts',
    from: 'if (pod.spec.nodeName) {',
    to: 'if (false) {',
  },
  {
    name: 'failed-binding-not-retried',
    seed: 8,
    file: 'scheduler/src/scheduler.ts',
    from: 'this.#retry(queued, `binding rejected:',
    to: 'void (queued, `binding rejected:',
  },
  {
    name: 'kubelet-deletes-by-name',
    isMissed: true,
    file: 'kubelet/src/pods/pod-worker.ts',
    from: 'const preconditions = { uid: this.uid };',
    to: 'const preconditions = {};',
  },
  {
    name: 'pod-stays-unready',
    seed: 139,
    file: 'kubelet/src/pods/status-writer.ts',
    from: 'return inApi !== undefined && inApi.status !== ours.status;',
    to: 'return false;',
  },
  {
    name: 'finalizer-before-status',
    file: 'controller-manager/src/job/controller.ts',
    from: 'await writeStatus(job,',
    to: 'await allOrThrow(plan.release.map(release)); await writeStatus(job,',
  },
  {
    name: 'collector-trusts-cache',
    seed: 53,
    file: 'controller-manager/src/garbage-collector/controller.ts',
    from: "if (absent.has(owner, namespace)) return 'absent';",
    to: "if (graph.get(owner.uid) === undefined) return 'absent';",
  },
  {
    name: 'taint-stays',
    seed: 10,
    file: 'controller-manager/src/node-lifecycle/controller.ts',
    from: 'const waitMs = await taint(node);',
    // Only a change of readiness removes an eviction taint, so a failed write or a new leader leaves it there.
    to: `const isOld = readiness(node) === 'True' && lastReadiness.get(name) === 'True' && hasEvictionTaint(node);
      const waitMs = isOld ? undefined : await taint(node).catch(() => undefined);`,
  },
  {
    name: 'eviction-is-forced',
    seed: 26,
    file: 'controller-manager/src/shared/pod-condition.ts',
    from: 'await client.delete(Pod, refOf(pod), {',
    to: 'await client.delete(Pod, refOf(pod), { gracePeriodSeconds: 0,',
  },
];

/** Changes the bug's source file as Node.js loads it. The file on disk stays as it is. */
export function plant(name: string): void {
  const bug = CLUSTER_BUGS.find((one) => one.name === name);
  if (bug === undefined) throw new UsageError(`unknown bug "${name}"`);
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      if (!url.endsWith(`/packages/${bug.file}`)) return loaded;
      const source = Buffer.from(loaded.source as Uint8Array).toString();
      return { ...loaded, source: source.replace(bug.from, bug.to) };
    },
  });
}
