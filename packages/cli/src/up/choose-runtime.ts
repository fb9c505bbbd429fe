import type { DriverName, NodeRuntime } from '@kubelab/lab/plan';
import { missingTools } from '@kubelab/lab/processes';

/** containerd, its shim, and the client that imports images. */
const CONTAINERD = ['containerd', 'containerd-shim-runc-v2', 'ctr'];

/**
 * The default container runtime of a new lab. The netns driver prefers containerd, which starts pods faster and uses less memory, and falls
 * back to Docker. Undefined means the driver's own default.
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
