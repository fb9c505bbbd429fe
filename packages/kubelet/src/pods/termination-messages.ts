import { containerNamed, type PodObject, type PodSnapshot } from '../core/types.ts';
import { sinkOf } from '../runtime/sinks.ts';
import type { PodDeps } from './deps.ts';

const FALLBACK_LINES = 80;
const FALLBACK_BYTES = 2048;

/**
 * Reads the termination messages of exited containers, or the end of their log if that is requested. Forgets
 * the messages of removed containers.
 */
export async function readTerminationMessages(
  deps: PodDeps,
  pod: PodObject,
  snapshot: PodSnapshot,
  into: Map<string, string>,
): Promise<void> {
  for (const known of into.keys())
    if (!snapshot.containers.some(({ id }) => id === known)) into.delete(known);

  for (const record of snapshot.containers) {
    if (record.state !== 'exited' || into.has(record.id)) continue;
    const container = containerNamed(pod, record.name);
    let text = await deps.volumes.terminationMessage(pod.metadata.uid, record.name, record.attempt);
    const fallsBack = container?.terminationMessagePolicy === 'FallbackToLogsOnError';
    if (text === '' && fallsBack && record.exitCode !== 0) text = await logTail(deps, record.id, record.tty);
    // If the container could not start, the engine's error is reported instead of an empty message.
    if (text !== '' || record.error === undefined) into.set(record.id, text);
  }
}

async function logTail(deps: PodDeps, id: string, tty: boolean): Promise<string> {
  let text = '';
  const sink = sinkOf((chunk) => {
    text = (text + chunk.toString('utf8')).slice(-FALLBACK_BYTES);
  });
  const options = { follow: false, timestamps: false, tailLines: FALLBACK_LINES, sinceMs: undefined, tty };
  await deps.runtime.logs(id, options, { stdout: sink, stderr: sink }, AbortSignal.timeout(5_000));
  return text;
}
