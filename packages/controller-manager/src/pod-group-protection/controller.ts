/**
 * Removes the finalizer of a deleted PodGroup once all of its pods have finished. The API server adds the
 * finalizer during admission.
 */
import { isPodTerminal, isTerminating, Pod, PodGroup } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { enqueueSelf, onAny } from '../shared/watching.ts';
import { release } from '../volume-protection/controller.ts';

const FINALIZER = 'scheduling.k8s.io/podgroup-protection';

export function podGroupProtectionController({ client, informers }: ControllerDeps): ControllerSpec {
  const groups = informers.of(PodGroup);
  const pods = informers.of(Pod);
  return {
    name: 'podgroup-protection-controller',
    workers: 1,
    watch(enqueue) {
      enqueueSelf(groups, enqueue);
      onAny(pods, ({ metadata, spec }) => {
        if (spec.schedulingGroup) enqueue(`${metadata.namespace}/${spec.schedulingGroup.podGroupName}`);
      });
    },
    async reconcile(key) {
      const group = groups.get(key);
      if (!group?.metadata.finalizers?.includes(FINALIZER) || !isTerminating(group)) return done;
      const { namespace = '', name } = group.metadata;
      const members = pods
        .byNamespace(namespace)
        .filter(({ spec }) => spec.schedulingGroup?.podGroupName === name);
      if (members.every(isPodTerminal)) await release(client, PodGroup, group, FINALIZER);
      return done;
    },
  };
}
