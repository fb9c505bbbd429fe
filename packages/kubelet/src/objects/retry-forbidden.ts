import { isStatus } from '@kubelab/api';
import type { Clock } from '@kubelab/component-base';

const DELAYS_MS = [50, 150, 450];

/**
 * Retries a read that fails with 403 Forbidden. A kubelet may read the objects that its pods reference, but
 * each API server has its own cache and may see the pod's binding later than the kubelet does.
 */
export async function retryForbidden<T>(clock: Clock, ask: () => Promise<T>): Promise<T> {
  for (const delayMs of DELAYS_MS) {
    try {
      return await ask();
    } catch (error) {
      if (!isStatus(error, 'Forbidden')) throw error;
      await clock.sleep(delayMs);
    }
  }
  return ask();
}
