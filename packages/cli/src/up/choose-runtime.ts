import type { DriverName, NodeRuntime } from '@kubelab/lab/plan';
import { missingTools } from '@kubelab/lab/processes';

/** containerd itself, what it starts for each pod, and its client, which imports images. */
const CONTAINERD = ['containerd', 'containerd-shim-runc-v2', 'ctr'];

/**
 * The runtime of a new lab's nodes if none was requested. Nodes in namespaces run containerd, which starts pods sooner and takes less
 * memory, and Docker where a part of containerd is missing. Undefined means the driver's own default.
 */
export async function chooseRuntime(
  driver: DriverName,
  tell: (line: string) => void,
  missing: (names: readonly string[]) => Promise<readonly string[]> = missingTools,
): Promise<NodeRuntime | undefined> {
  if (driver !== 'netns') return undefined;
  const absent = await missing(CONTAINERD);
  if (absent.length === 0) return 'containerd';
  tell(`Runtime: docker (containerd needs ${absent.join(' and ')} to be installed)`);
  return 'docker';
}
