import { randomBytes } from 'node:crypto';
import type { KubeClient } from '@kubelab/client';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { askPlacement, renderPlacement } from '@kubelab/inspect/placement';
import {
  explain,
  findKind,
  gather,
  PODS,
  type Read,
  renderExplanation,
  type Subject,
} from '@kubelab/inspect/why';
import { requireOwnPart } from '@kubelab/lab/core/upstream';
import type { DriverLab } from '@kubelab/lab/drivers/driver';
import { openLab } from '@kubelab/lab/open';
import { adminClient } from '../cluster/clients.ts';
import { boardOf } from '../cluster/question-board.ts';
import { readerOf } from '../cluster/reader.ts';
import { defineCommand } from './command.ts';

export const why = defineCommand({
  usage: 'why <kind>/<name> [-n <namespace>]',
  summary:
    'Explains why a pod does not run or is gone, a rollout is stuck, a Service has no endpoints, or a deleted object stays. ' +
    'For a pod it also shows how the scheduler judged each node.',
  flags: {
    namespace: { type: 'string', default: 'default', description: 'the namespace of the object (-n)' },
    json: { type: 'boolean', default: false, description: 'print the table and the explanation as JSON' },
  },
  words: [1, 1],
  async run({ flags, words: [word = ''] }) {
    if (!/^[^/]+(\/[^/]+)?$/.test(word)) throw new UsageError(`"${word}" is not an object`, '<kind>/<name>');
    const lab = await openLab(flags.name);
    const client = await adminClient(lab);
    try {
      const read = readerOf(client);
      const subject = await subjectOf(read, word, flags.namespace);
      const facts = await gather(read, subject, Date.now());
      const explanation = explain(facts);
      const key = [subject.namespace ?? [], subject.name].flat().join('/');
      const isPod = subject.group === '' && subject.kind === 'Pod';
      if (!isPod && facts.isGone) throw new Error(`there is no ${subject.kind} ${key}`);
      // A missing table is only an error where there is nothing else to say.
      const table = !isPod
        ? undefined
        : await tableOf(lab, client, key).catch((error: unknown) => {
            if (explanation === undefined) throw error;
            if (!facts.isGone) process.stderr.write(`${errorMessage(error)}\n`);
            return undefined;
          });
      const texts = [table && renderPlacement(table), explanation && renderExplanation(explanation)];
      const text = texts.filter(Boolean).join('\n') || `Nothing holds up ${subject.kind} ${key}.\n`;
      process.stdout.write(flags.json ? `${JSON.stringify({ ...table, explanation })}\n` : text);
      return 0;
    } finally {
      client.close();
    }
  },
});

/** `deployment/web` as kubectl takes it, or a pod given as `web-1` or `default/web-1`. */
async function subjectOf(read: Read, word: string, namespace: string): Promise<Subject> {
  const [first = '', name] = word.split('/');
  if (name === undefined || /^(pods?|po)$/.test(first)) return { ...PODS, namespace, name: name ?? first };
  // A namespace may be named like a kind, so a pod in it comes first.
  const pod = await read(`/api/v1/namespaces/${encodeURIComponent(first)}/pods/${encodeURIComponent(name)}`);
  const kind = pod === undefined ? await findKind(read, first) : undefined;
  if (kind !== undefined) return { ...kind, namespace: kind.isNamespaced ? namespace : undefined, name };
  if ((await read(`/api/v1/namespaces/${encodeURIComponent(first)}`)) === undefined)
    throw new Error(`"${first}" is neither a kind of object nor a namespace`);
  return { ...PODS, namespace: first, name };
}

async function tableOf({ plan }: DriverLab, client: KubeClient, key: string) {
  const hint = '"kubectl describe pod" shows its events';
  requireOwnPart(plan, 'scheduler', 'scheduler keeps a table of its decisions', hint);
  const table = await askPlacement(boardOf(client), key, randomBytes(6).toString('hex'));
  if (table !== undefined) return table;
  throw new Error(
    `the scheduler remembers no decision about ${key}: it keeps the last 1,000, since it began to lead`,
  );
}
