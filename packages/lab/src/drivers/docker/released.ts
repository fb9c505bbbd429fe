/** Exports of earlier releases that kubelab itself no longer uses. */
import { hostedProcesses as listProcesses } from './static-pods.ts';

export async function hostedProcesses(
  node: string,
  members: readonly string[],
): Promise<Map<string, { readonly pid: number; readonly isPaused: boolean }>> {
  const found = [...(await listProcesses(node, members))];
  return new Map(found.map(([name, { pid, state }]) => [name, { pid, isPaused: state === 'paused' }]));
}
