import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { ConfigMap, isStatus } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { UsageError } from '@kubelab/component-base';
import { askPlacement, QUESTIONS_PATH, type QuestionBoard, renderPlacement } from '@kubelab/dashboard';
import { requireOwnPart } from '@kubelab/lab/core/upstream';
import { openLab } from '@kubelab/lab/open';
import { adminClient } from '../cluster/clients.ts';
import { defineCommand } from './command.ts';

export const why = defineCommand({
  usage: 'why pod/<name> [-n <namespace>]',
  summary:
    'Shows how the scheduler judged each node for a pod: which filters refused it, how it scored, and what a pending pod lacks.',
  flags: {
    namespace: { type: 'string', default: 'default', description: 'the namespace of the pod (-n)' },
    json: { type: 'boolean', default: false, description: 'print the table as JSON' },
  },
  words: [1, 1],
  async run({ flags, words }) {
    const key = podKey(words[0] ?? '', flags.namespace);
    const lab = await openLab(flags.name);
    requireOwnPart(
      lab.plan,
      'scheduler',
      'scheduler keeps a table of its decisions',
      '"kubectl describe pod" shows its events',
    );
    const client = await adminClient(lab);
    try {
      const table = await askPlacement(boardOf(client), key, randomBytes(6).toString('hex'));
      if (table === undefined) {
        throw new Error(
          `the scheduler remembers no decision about ${key}: it keeps the last 1,000, since it began to lead`,
        );
      }
      process.stdout.write(flags.json ? `${JSON.stringify(table)}\n` : renderPlacement(table));
      return 0;
    } finally {
      client.close();
    }
  },
});

/** The key of a pod given as `pod/web-1`, `pods/web-1`, `web-1` or `default/web-1`. */
function podKey(word: string, namespace: string): string {
  const parts = word.split('/');
  const [kind = '', name] = parts;
  if (parts.length > 2 || kind === '' || name === '')
    throw new UsageError(`"${word}" is not a pod`, 'pod/<name>');
  if (name === undefined) return `${namespace}/${kind}`;
  return /^(pods?|po)$/.test(kind) ? `${namespace}/${name}` : word;
}

function boardOf(client: KubeClient): QuestionBoard {
  return {
    async read() {
      return (await client.get(ConfigMap, QUESTIONS_PATH)).data ?? {};
    },
    async patch(data) {
      try {
        await client.patch(ConfigMap, QUESTIONS_PATH, { data }, { type: 'merge' });
        return true;
      } catch (error) {
        if (isStatus(error, 'NotFound')) return false;
        throw error;
      }
    },
    async create(data) {
      await client.create(ConfigMap, { metadata: QUESTIONS_PATH, data });
    },
    sleep: (ms) => delay(ms),
  };
}
