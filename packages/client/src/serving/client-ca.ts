import { ConfigMap } from '@kubelab/api';
import { type Clock, errorMessage, type Logger } from '@kubelab/component-base';
import type { KubeClient } from '../types.ts';

const PUBLISHED = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
const CACHE_MS = 10_000;
/** Health checks must not wait for an API server that is down. */
const WAIT_MS_MAX = 500;

/** Returns a function that gives the client CA which the API server publishes, or the last known one if it cannot be read. */
export function publishedClientCa(client: KubeClient, clock: Clock, log: Logger) {
  let ca: string | undefined;
  let reading: Promise<unknown> | undefined;
  let untilMs = 0;
  return async (): Promise<string | undefined> => {
    if (clock.monotonic() >= untilMs) {
      untilMs = clock.monotonic() + CACHE_MS;
      const read = client.get(ConfigMap, PUBLISHED).then(
        ({ data }) => (ca = data?.['client-ca-file']),
        (error: unknown) => log.warn('client CA not read', { ...PUBLISHED, err: errorMessage(error) }),
      );
      reading = Promise.race([read, clock.sleep(WAIT_MS_MAX)]);
    }
    await reading;
    return ca;
  };
}
