import { join } from 'node:path';
import { UsageError } from '@kubelab/component-base';
import type { DriverName, NodeRuntime } from '@kubelab/lab/plan';
import { CRIO_PROGRAMS_FOLDER, isProgram, missingTools } from '@kubelab/lab/processes';
import { requireCompatible } from './compatibility.ts';

/** containerd, its shim, and the client that imports images. */
const CONTAINERD = ['containerd', 'containerd-shim-runc-v2', 'ctr'];

/**
 * Chooses the default container runtime for a new lab. The netns driver prefers containerd, which starts pods
 * faster and uses less memory, and falls back to Docker. For other drivers it returns undefined, which
 * selects the driver's default.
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

/**
 * Throws unless CRI-O is usable. kubelab does not install CRI-O, so CRI-O requires a driver whose nodes run
 * the host's binaries.
 */
export async function requireCrio(
  driver: DriverName,
  missing: (names: readonly string[]) => Promise<readonly string[]> = missingTools,
): Promise<void> {
  requireCompatible({ driver, runtime: 'crio' });
  const hasOwnConmon = await isProgram(join(CRIO_PROGRAMS_FOLDER, 'conmon'));
  const absent = await missing(['crio', 'pinns', ...(hasOwnConmon ? [] : ['conmon'])]);
  if (absent.length > 0)
    throw new UsageError(
      `CRI-O needs programs that are not installed: ${absent.join(', ')}`,
      'install CRI-O, or use "--runtime containerd"',
    );
}
