import type { KubeObject } from '@kubelab/api';
import { UsageError } from '@kubelab/component-base';
import { renderTrace, type Trace, type TraceSubject } from '@kubelab/inspect/trace';
import { findKind, pathOf } from '@kubelab/inspect/why';
import { requireOwnPart } from '@kubelab/lab/core/upstream';
import type { DriverLab } from '@kubelab/lab/drivers/driver';
import { openLab } from '@kubelab/lab/open';
import { adminClient } from '../cluster/clients.ts';
import { readerOf } from '../cluster/reader.ts';
import { otlpOf, otlpUrl } from '../core/otlp.ts';
import { findTrace } from '../trace/find-trace.ts';
import { sendTrace } from '../trace/send-otlp.ts';
import { defineCommand } from './command.ts';

const OUTPUTS: Readonly<Record<string, (trace: Trace, lab: string) => string>> = {
  tree: (found) => renderTrace(found, false),
  wide: (found) => renderTrace(found, true),
  json: (found) => `${JSON.stringify(found)}\n`,
  otlp: (found, lab) => `${JSON.stringify(otlpOf(found, lab))}\n`,
};

export const trace = defineCommand({
  usage: 'trace <kind>/<name> [-n <namespace>]',
  summary:
    'Shows what the last change of an object has caused, as a tree with times: from the request to containers and packet rules.',
  flags: {
    namespace: { type: 'string', default: 'default', description: 'the namespace of the object (-n)' },
    revision: {
      type: 'number',
      description: 'follow the write with this revision instead of the last change',
    },
    output: {
      type: 'string',
      default: 'tree',
      description:
        "tree; wide, with the phases of every write and the source files; json; or otlp, OpenTelemetry's JSON (-o)",
    },
    otlp: {
      type: 'string',
      description: 'also send the trace to this OTLP/HTTP receiver, such as http://localhost:4318',
    },
  },
  words: [1, 1],
  async run({ flags, words: [word = ''] }) {
    if (!/^[^/]+\/[^/]+$/.test(word))
      throw new UsageError(`"${word}" is not an object`, '<kind>/<name>, such as deployment/web');
    const render = Object.hasOwn(OUTPUTS, flags.output) ? OUTPUTS[flags.output] : undefined;
    if (render === undefined)
      throw new UsageError(
        `invalid argument "${flags.output}" for --output`,
        `one of ${Object.keys(OUTPUTS).join(', ')}`,
      );
    const receiver = flags.otlp === undefined ? undefined : otlpUrl(flags.otlp);
    const lab = await openLab(flags.name);
    requireOwnPart(lab.plan, 'apiserver', 'API server keeps traces');
    // The object is read first, so that the steps include the write of its present version.
    const subject = await subjectOf(lab, word, flags.namespace);
    const found = await findTrace(lab, subject, flags.revision);
    process.stdout.write(render(found, lab.plan.name));
    if (receiver !== undefined) process.stderr.write(await sendTrace(receiver, found, lab.plan.name));
    return 0;
  },
});

async function subjectOf(lab: DriverLab, word: string, namespace: string): Promise<TraceSubject> {
  using client = await adminClient(lab);
  const read = readerOf(client);
  const [first = '', name = ''] = word.split('/');
  const kind = await findKind(read, first);
  if (kind === undefined) throw new Error(`"${first}" is not a kind of object`);
  if (['Lease', 'Event'].includes(kind.kind) && /^$|\.k8s\.io$/.test(kind.group))
    throw new Error(`${kind.kind}s are not traced, because their many writes would push all others out`);
  const place = kind.isNamespaced ? namespace : undefined;
  // The server's cache answers also while the store has no quorum.
  const object = await read<KubeObject>(
    `${pathOf(kind, place)}/${encodeURIComponent(name)}?resourceVersion=0`,
  );
  return { ...kind, namespace: place, name, metadata: object?.metadata };
}
