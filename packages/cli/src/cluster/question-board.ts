import { setTimeout as delay } from 'node:timers/promises';
import { ConfigMap, ignoring } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { type QuestionBoard, QUESTIONS } from '@kubelab/inspect/placement';

/** Returns an accessor for the ConfigMap that is used to request placement tables from the scheduler. */
export function boardOf(client: KubeClient): QuestionBoard {
  return {
    async read() {
      return (await client.get(ConfigMap, QUESTIONS)).data ?? {};
    },
    async patch(data) {
      const patching = client.patch(ConfigMap, QUESTIONS, { data }, { type: 'merge' });
      return (await patching.then(() => true, ignoring('NotFound'))) ?? false;
    },
    async create(data) {
      await client.create(ConfigMap, { metadata: QUESTIONS, data });
    },
    sleep: (ms) => delay(ms),
  };
}
