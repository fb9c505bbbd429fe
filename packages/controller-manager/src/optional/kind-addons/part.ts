/**
 * Add-on edit reporter — records a Warning event if an edit of kind's or minikube's add-ons has no effect.
 * Reads: deployments, daemonsets, nodes, kube-system's configmaps (cache). Writes: events.
 */
import { ConfigMap, DaemonSet, Deployment, Node } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, type DeepReadonly, done } from '@kubelab/client';
import type { Registration } from '../../registration.ts';
import { ignoredConfigEdit, ignoredTemplateEdit } from './edits.ts';

const NAMESPACE = 'kube-system';
type Workload = DeepReadonly<DaemonSet | Deployment>;

export const kindAddons: readonly Registration[] = [
  {
    name: 'addon-edit-reporter',
    // The reporter only writes Events, so it reuses an existing service account that has this permission.
    account: 'daemon-set-controller',
    make: (deps, { flags }) => addonEditReporter(deps, flags['kind-addons']),
  },
];

function addonEditReporter({ informers, events }: ControllerDeps, isKind: boolean): ControllerSpec {
  const nodes = informers.of(Node);
  const isHollow = () =>
    nodes.list().every(({ status }) => status?.nodeInfo?.containerRuntimeVersion.startsWith('hollow:'));
  const warn = (object: DeepReadonly<ConfigMap> | Workload, message: string | undefined) => {
    if (message !== undefined) events.event(object, 'Warning', 'EditHasNoEffect', message);
  };
  const onUpdate = (before: Workload, after: Workload) => {
    warn(after, ignoredTemplateEdit(before.spec.template, after.spec.template, after.metadata.namespace));
  };
  return {
    name: 'addon-edit-reporter',
    workers: 1,
    // The handlers report each edit directly. There is no desired state, so nothing is queued or reconciled.
    watch() {
      informers.of(Deployment).addHandler({ onUpdate });
      informers.of(DaemonSet).addHandler({ onUpdate });
      if (!isKind) return;
      informers
        .filtered(ConfigMap, { namespace: NAMESPACE })
        .addHandler({ onUpdate: (before, after) => warn(after, ignoredConfigEdit(before, after, isHollow)) });
    },
    reconcile: () => Promise.resolve(done),
  };
}
