import { buildTrace, notesWithHint, type Trace, type TraceSubject } from '@kubelab/inspect/trace';
import type { DriverLab } from '@kubelab/lab';
import { readTraces } from './read-traces.ts';

/** The trace of the write at `revision`, or else of the subject's last change. Throws an explanation if there is none. */
export async function findTrace(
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

function whyNone({ kind, namespace, name }: TraceSubject, revision: number | undefined): string {
  const key = namespace === undefined ? name : `${namespace}/${name}`;
  return revision === undefined
    ? `${kind} ${key} not found, and no API server has a change to it in its trace buffer`
    : `no API server has revision ${revision} in its trace buffer`;
}
