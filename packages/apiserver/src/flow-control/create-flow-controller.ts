import { FlowSchema, PriorityLevelConfiguration, setCondition } from '@kubelab/api';
import { rfc3339 } from '@kubelab/component-base';
import type { Context } from '../context.ts';
import type { ApiServerFlags } from '../flags.ts';
import { type Lookup, served } from '../objects/lookup.ts';
import type { Objects } from '../objects/objects.ts';
import type { Storage } from '../objects/storage.ts';
import { FlowController } from './flow-controller.ts';

export function createFlowController(context: Context<ApiServerFlags> & Storage): FlowController {
  const { flags, objects, lookup, served, clock, log } = context;
  return new FlowController({
    lookup,
    clock,
    metrics: context.metrics,
    requestsMax: flags['max-requests-inflight'] + flags['max-mutating-requests-inflight'],
    listBytes: ({ group, version, resource }) => {
      const found = served.find(group, version, resource);
      return found?.isStored === true ? objects.of(found).estimatedBytes : 0;
    },
    onChange: () =>
      void markDangling(objects, lookup).catch((error: unknown) =>
        log.debug('failed to update the status of flow schemas', { err: error }),
      ),
  });
}

/**
 * Sets each FlowSchema's `Dangling` condition, which is true if its priority level does not exist.
 * `kubectl get flowschemas` shows this condition.
 */
async function markDangling(objects: Objects, lookup: Lookup): Promise<void> {
  const levels = new Set(lookup.list(PriorityLevelConfiguration).map(({ metadata }) => metadata.name));
  for (const schema of lookup.list(FlowSchema)) {
    const level = schema.spec?.priorityLevelConfiguration.name ?? '';
    const isMissing = !levels.has(level);
    const status = isMissing ? 'True' : 'False';
    const known = (schema.status?.conditions ?? []).find(({ type }) => type === 'Dangling');
    if (known?.status === status) continue;
    const object = `the PriorityLevelConfiguration object named ${JSON.stringify(level)}`;
    const message = `This FlowSchema references ${object} ${isMissing ? 'but there is no such object' : 'and it exists'}`;
    const condition = { type: 'Dangling', status, reason: isMissing ? 'NotFound' : 'Found', message };
    await objects.update(served(FlowSchema), schema.metadata.name, (current) => {
      if (current === undefined) return { type: 'none' };
      const changed = current.copy() as FlowSchema;
      const conditions = (changed.status?.conditions ?? []).map((one) => ({
        ...one,
        type: one.type ?? '',
        status: one.status ?? '',
      }));
      changed.status = { conditions: setCondition(conditions, condition, rfc3339(objects.clock.now())) };
      return { type: 'put', object: changed };
    });
  }
}
