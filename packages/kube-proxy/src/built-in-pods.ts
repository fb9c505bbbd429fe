import { builtInContainer, isPodTerminal, Pod } from '@kubelab/api';
import type { ComponentOptions } from '@kubelab/component-base';
import { connect } from './deps.ts';
import { flags } from './flags.ts';

/**
 * A pod that represents one of this node's built-in components. The container name identifies the component.
 */
export interface BuiltInPod {
  readonly name: string;
  readonly uid: string;
  readonly container: string;
  readonly restartCount: number;
}

/**
 * A component that reports the node's built-in pods whenever one changes. It uses kube-proxy's flags, because
 * kube-proxy's identity is allowed to watch pods.
 */
export function builtInPods(onPods: (pods: readonly BuiltInPod[]) => void): ComponentOptions<typeof flags> {
  return {
    name: 'built-in-pods',
    summary: "Watches the pods that represent this node's kube-proxy, DNS and network policies.",
    flags,
    async start(context) {
      const { informers, nodeName, signal } = await connect(context);
      const pods = informers.filtered(Pod, {
        namespace: 'kube-system',
        fieldSelector: `spec.nodeName=${nodeName}`,
      });
      // A terminating pod still counts, because clients may use it until it is removed from the endpoints.
      const report = () =>
        onPods(
          pods.list().flatMap((pod) => {
            const container = builtInContainer(pod);
            if (container === undefined || isPodTerminal(pod)) return [];
            const { name, uid } = pod.metadata;
            const status = pod.status?.containerStatuses?.find((each) => each.name === container);
            return [{ name, uid, container, restartCount: status?.restartCount ?? 0 }];
          }),
        );
      informers.start(signal);
      await informers.waitForSync(signal);
      pods.addHandler({ onAdd: report, onUpdate: report, onDelete: report });
      report();
    },
  };
}
