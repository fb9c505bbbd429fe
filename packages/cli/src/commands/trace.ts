import type { KubeObject } from '@kubelab/api';
import { errorMessage, UsageError } from '@kubelab/component-base';
import {
  buildTrace,
  oneLine,
  renderTrace,
  type Trace,
  type TraceData,
  type TraceSubject,
} from '@kubelab/inspect/trace';
import { findKind, pathOf } from '@kubelab/inspect/why';
import { requireOwnPart } from '@kubelab/lab/core/upstream';
import type { DriverLab } from '@kubelab/lab/drivers/driver';
import { openLab } from '@kubelab/lab/open';
import { adminClient } from '../cluster/clients.ts';
import { readerOf } from '../cluster/reader.ts';
import { otlpOf, otlpUrl, traceIdOf } from '../core/otlp.ts';
import { readTraces } from '../trace/read-traces.ts';
import { defineCommand } from './command.ts';

const OUTPUTS: Readonly<Record<string, (trace: Trace, lab: string) => string>> = {
  tree: (found) => renderTrace(found, false),
  wide: (found) => renderTrace(found, true),
  json: (found) => `${JSON.stringify(found)}\n`,
  otlp: (found, lab) => `${JSON.stringify(otlpOf(found, lab))}\n`,
};
const SEND_MS = 15_000;
const ANSWER_CHARACTERS_MAX = 300;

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
    const data = await readTraces(lab);
    const found = buildTrace(data, subject, { revision: flags.revision });
    if (found === undefined) throw new Error(whyNone(data, subject, flags.revision));
    if (!found.isKnown && found.spans.length === 1) throw new Error(found.notes.join('\n'));
    process.stdout.write(render(found, lab.plan.name));
    if (receiver !== undefined) await send(receiver, found, lab.plan.name);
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

function whyNone(
  { missing }: TraceData,
  { kind, namespace, name }: TraceSubject,
  revision: number | undefined,
): string {
  const key = namespace === undefined ? name : `${namespace}/${name}`;
  const why =
    revision === undefined
      ? `there is no ${kind} ${key}, and no API server has a change of it in its ring`
      : `no API server has revision ${revision} in its ring`;
  return [why, ...missing].join('\n');
}

async function send(url: URL, found: Trace, lab: string): Promise<void> {
  const answer = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(otlpOf(found, lab)),
    signal: AbortSignal.timeout(SEND_MS),
  }).catch((error: unknown) => {
    const why = errorMessage(error instanceof Error ? (error.cause ?? error) : error);
    throw new Error(`${url.origin} does not take OTLP over HTTP, whose usual port is 4318: ${why}`);
  });
  const text = await answer.text();
  const isPartlyRefused = /"rejectedSpans":\s*"?[1-9]/.test(text);
  if (!answer.ok || isPartlyRefused)
    throw new Error(
      `${url.origin} has refused spans with ${answer.status}: ${oneLine(text.slice(0, ANSWER_CHARACTERS_MAX))}`,
    );
  process.stderr.write(`Sent ${found.spans.length} spans to ${url.origin} as trace ${traceIdOf(found)}.\n`);
}
