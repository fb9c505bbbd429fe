/** ReplicationController: the predecessor of ReplicaSet, whose selector is a plain map. */
import { labelSetMatcher, ReplicationController } from '@kubelab/api';
import type { ControllerDeps, ControllerSpec } from '@kubelab/client';
import { replicaController } from '../replica-set/controller.ts';
import type { Cached } from '../shared/objects.ts';

export function replicationController(deps: ControllerDeps): ControllerSpec {
  return replicaController(deps, {
    name: 'replicationcontroller',
    type: ReplicationController,
    matcherOf: (owner) => {
      const { selector, template } = (owner as Cached<ReplicationController>).spec;
      return labelSetMatcher(selector ?? template?.metadata?.labels);
    },
  });
}
