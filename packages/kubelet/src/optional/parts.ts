/**
 * The kubelet's optional parts, in admission order. A part is only loaded if the node needs it. `docker-api`
 * is not listed, because it is a separate program that runs for as long as `kubelab docker` does.
 */
import { join } from 'node:path';
import { pathExists } from '@kubelab/component-base/path-exists';
import { type KubeletFlagSpec, type KubeletFlags, kubeletFlags } from '../flags.ts';
import type { OptionalPart, PartContext } from './part.ts';

type Needs = Readonly<
  Record<'plugins' | 'topology' | 'cpus' | 'memory' | 'imageMounts' | 'cniPlugin' | 'podsApi', boolean>
>;
type PartModule = { createPart(context: PartContext): OptionalPart | Promise<OptionalPart> };

const PARTS: readonly ((needs: Needs) => false | Promise<PartModule>)[] = [
  (needs) => needs.plugins && import('./devices/part.ts'),
  (needs) => needs.plugins && import('./csi/part.ts'),
  (needs) => needs.topology && import('./topology-manager/part.ts'),
  (needs) => needs.cpus && import('./cpu-manager/part.ts'),
  (needs) => needs.memory && import('./memory-manager/part.ts'),
  (needs) => needs.imageMounts && import('./image-mounts/part.ts'),
  (needs) => needs.cniPlugin && import('./cni-plugin/part.ts'),
  () => import('./certificates/part.ts'),
  (needs) => needs.podsApi && import('./pods-api/part.ts'),
];

/**
 * Loads the optional parts that the node needs, and appends them to `parts`. Throws if a part's flags are
 * invalid or do not match its saved state.
 */
export async function loadOptionalParts(
  given: Omit<PartContext, 'folder' | 'parts'>,
  parts: OptionalPart[] = [],
): Promise<readonly OptionalPart[]> {
  const context = { ...given, folder: given.facts.pluginDir ?? given.flags['root-dir'], parts };
  const needs = needsOf(context);
  for (const load of PARTS) {
    const loaded = await load(needs);
    if (loaded !== false) parts.push(await loaded.createPart(context));
  }
  return parts;
}

/**
 * Determines which optional parts the node needs. The CPU manager is needed if one of its flags is set, or if
 * it has a state file to check. The same goes for the memory manager.
 */
function needsOf({ facts, flags, folder, usesCniPlugin }: PartContext): Needs {
  const isSet = (prefix: string) =>
    Object.entries<KubeletFlagSpec>(kubeletFlags).some(
      ([name, spec]) =>
        name.startsWith(prefix) && String(flags[name as keyof KubeletFlags]) !== String(spec.default),
    );
  const hasState = (file: string) => pathExists(join(folder, file));
  const cpus = isSet('cpu-manager-') || facts.reservedCpus !== undefined || hasState('cpu_manager_state');
  const memory = isSet('memory-manager-') || hasState('memory_manager_state');
  const topology = cpus || memory || isSet('topology-manager-');
  const imageMounts = flags['image-mounts-file'] !== undefined;
  return {
    plugins: facts.pluginDir !== undefined,
    topology,
    cpus,
    memory,
    imageMounts,
    cniPlugin: usesCniPlugin,
    podsApi: facts.pluginDir !== undefined && facts.gates.enabled('PodsAPI'),
  };
}
