/** After an update, puts the new Kubernetes version into the add-ons, as `kubeadm upgrade` does. */
import { ConfigMap, DaemonSet, ignoring } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { KUBERNETES_VERSION } from '@kubelab/component-base';
import { addonImage } from '@kubelab/lab/plan';
import { NAMESPACE } from './core/kubeadm-workloads.ts';

const VERSION_LINE = /^kubernetesVersion: (v[\d.]+)\+kubelab$/m;

/** Returns true if that replaces kube-proxy's pods. A version or an image that the user has set is kept. */
export async function updateVersion(client: KubeClient): Promise<boolean> {
  const ref = { namespace: NAMESPACE, name: 'kubeadm-config' };
  const config = await client.get(ConfigMap, ref).catch(ignoring('NotFound'));
  const text = config?.data?.['ClusterConfiguration'] ?? '';
  const oldTag = VERSION_LINE.exec(text)?.[1];
  if (oldTag === undefined || `${oldTag}+kubelab` === KUBERNETES_VERSION) return false;

  const image = addonImage('kube-proxy');
  const oldImage = image.replace(/[^:]+$/, oldTag);
  const proxy = await client.get(DaemonSet, { ...ref, name: 'kube-proxy' }).catch(ignoring('NotFound'));
  const container = proxy?.spec.template.spec.containers.find((each) => each.image === oldImage);
  if (proxy !== undefined && container !== undefined) {
    container.image = image;
    await client.update(DaemonSet, proxy);
  }

  // The ConfigMap is written last, so that an interrupted update is repeated.
  const data = {
    ClusterConfiguration: text.replace(VERSION_LINE, `kubernetesVersion: ${KUBERNETES_VERSION}`),
  };
  await client.patch(ConfigMap, ref, { data }, { type: 'merge' });
  return container !== undefined;
}
