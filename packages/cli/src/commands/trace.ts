import type { KubeObject } from '@kubelab/api';
import {
  buildTrace,
  notesWithHint,
  renderTrace,
  type Trace,
  type TraceSubject,
} from '@kubelab/inspect/trace';
import { pathOf } from '@kubelab/inspect/why';
import { type DriverLab, openLab } from '@kubelab/lab';
import { requireCapability } from '@kubelab/lab/plan';
import { adminClient } from '../cluster/clients.ts';
import {
  chooseNamespace,
  chooseOutput,
  findSubject,
  OBJECT_FLAGS,
  type ObjectWords,
  parseObject,
  readerOf,
} from '../cluster/object-arguments.ts';
import { defineCommand } from '../command.ts';
import { otlpOf, otlpUrl } from '../core/otlp.ts';
import { readTraces } from '../trace/read-traces.ts';
import { sendTrace } from '../trace/send-otlp.ts';

const OUTPUTS: Readonly<Record<string, (trace: Trace, lab: string) => string>> = {
  tree: (found) => renderTrace(found, false),
  wide: (found) => renderTrace(found, true),
  json: (found) => `${JSON.stringify(found)}\n`,
  otlp: (found, lab) => `${JSON.stringify(otlpOf(found, lab))}\n`,
};

export const trace = defineCommand({
  usage: 'trace <kind>/<name> [-n <namespace>]',
  summary:
    "Shows the effects of an object's last change as a tree with timings, from the API request to containers and packet rules.",
  flags: {
    ...OBJECT_FLAGS,
    revision: {
      type: 'number',
      description: 'follow the write with this revision instead of the last change',
    },
    output: {
      type: 'string',
      suggest: Object.keys(OUTPUTS),
      default: 'tree',
      description:
        'the output format (-o): tree, wide (adds write phases and source files), json, or otlp (OpenTelemetry JSON)',
    },
    otlp: {
      type: 'string',
      description: 'also send the trace to this OTLP/HTTP receiver, such as http://localhost:4318',
    },
  },
  words: [1, 2],
  suggest: [],
  async run({ flags, words }) {
    const object = parseObject(words);
    const render = chooseOutput(flags, OUTPUTS);
    const receiver = flags.otlp === undefined ? undefined : otlpUrl(flags.otlp);
    const lab = await openLab(flags.name);
    requireCapability(lab.plan, 'keepsTraces');
    // Read the object before the trace, so that the trace includes the write that produced the object's
    // current version.
    const subject = await subjectOf(lab, object, await chooseNamespace(lab, flags.namespace));
    const found = await findTrace(lab, subject, flags.revision);
    process.stdout.write(render(found, lab.plan.name));
    if (receiver !== undefined) process.stderr.write(await sendTrace(receiver, found, lab.plan.name));
  },
});

async function subjectOf(lab: DriverLab, words: ObjectWords, namespace: string): Promise<TraceSubject> {
  using client = await adminClient(lab);
  const read = readerOf(client);
  const subject = await findSubject(read, words, namespace);
  if (['Lease', 'Event'].includes(subject.kind) && /^$|\.k8s\.io$/.test(subject.group))
    throw new Error(
      `${subject.kind}s are not traced, because their frequent writes would fill the trace buffer`,
    );
  // resourceVersion=0 reads from the watch cache, which also works while etcd has no quorum.
  const object = await read<KubeObject>(
    `${pathOf(subject, subject.namespace)}/${encodeURIComponent(subject.name)}?resourceVersion=0`,
  );
  return { ...subject, metadata: object?.metadata };
}

/**
 * Finds the trace of the write at `revision`, or by default of the object's last change. If there is no
 * trace, throws an error that explains why.
 */
async function findTrace(
  lab: DriverLab,
  subject: TraceSubject,
  revision: number | undefined,
): Promise<Trace> {
  const data = await readTraces(lab);
  const found = buildTrace(data, subject, { revision });
  if (found === undefined) throw new Error([whyNone(subject, revision), ...data.missing].join('\n'));
  if (!found.isKnown && found.spans.length === 1) throw new Error(notesWithHint(found).join('\n'));
  return found;
}

export function whyNone(
  { kind, namespace, name, metadata }: TraceSubject,
  revision: number | undefined,
): string {
  const key = namespace === undefined ? name : `${namespace}/${name}`;
  if (revision !== undefined) return `no API server has revision ${revision} in its trace buffer`;
  // The objects that an API server creates at its start share a revision, so they may have no trace at all.
  const state = metadata === undefined ? 'not found, and' : 'exists, but';
  return `${kind} ${key} ${state} no API server has a change to it in its trace buffer`;
}
