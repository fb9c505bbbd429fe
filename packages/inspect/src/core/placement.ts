/**
 * Asks the scheduler why a pod is on its node, for the dashboard and `kubelab why`. The client adds a request
 * entry to a ConfigMap that the scheduler watches. The scheduler adds its answer as another entry, which the
 * client reads and removes.
 */
import type { PlacementRow, PlacementTable } from '@kubelab/api/placement';
import { table } from './plain-text.ts';

export { type PlacementRow, type PlacementTable, QUESTIONS } from '@kubelab/api/placement';

/**
 * The API client operations that a placement query needs. `read` returns undefined if the ConfigMap does not
 * exist.
 */
export interface QuestionBoard {
  read(): Promise<Readonly<Record<string, string>> | undefined>;
  /** Applies a merge patch to the entries. Returns false if there is no such ConfigMap. */
  patch(data: Readonly<Record<string, string | null>>): Promise<boolean>;
  create(data: Readonly<Record<string, string>>): Promise<void>;
  sleep(ms: number): Promise<void>;
}

const POLL_MS = 60;
const POLLS_MAX = 80;

/**
 * Returns the scheduler's placement table for a pod, or undefined if the scheduler has no record of a
 * decision for it. Throws if no scheduler responds.
 */
export async function askPlacement(
  board: QuestionBoard,
  pod: string,
  id: string,
): Promise<PlacementTable | undefined> {
  return (await askPlacements(board, [pod], id))[0];
}

/**
 * Asks the scheduler for the placement tables of these pods. All of the answers must fit into one ConfigMap.
 */
export async function askPlacements(
  board: QuestionBoard,
  pods: readonly string[],
  id: string,
): Promise<PlacementTable[]> {
  const entries = <T>(word: string, value: (pod: string) => T) =>
    Object.fromEntries(pods.map((pod, index) => [`${word}-${id}${index || ''}`, value(pod)]));
  const questions = entries('ask', (pod) => pod);
  if (!(await board.patch(questions))) await board.create(questions);
  const answers = entries('answer', () => null);
  for (let polls = 0; polls < POLLS_MAX; polls++) {
    const data = await board.read();
    // The scheduler writes the results for all requested pods in one update, so finding any result means that
    // all have arrived.
    const texts = Object.keys(answers).flatMap((key) => data?.[key] ?? []);
    if (texts.length > 0) {
      await board.patch(answers);
      return texts.flatMap((text) => (JSON.parse(text) as PlacementTable | null) ?? []);
    }
    await board.sleep(POLL_MS);
  }
  await board.patch(entries('ask', () => null));
  throw new Error(
    'no scheduler responded: either none is running as leader, or the lab uses the upstream scheduler, which does not keep its scores',
  );
}

/** Returns the names of the scoring rules, in order of first appearance. */
export function rulesOf(nodes: readonly PlacementRow[]): string[] {
  return [...new Set(nodes.flatMap(({ scores }) => Object.keys(scores ?? {})))];
}

/** Formats the placement table as text for a terminal. */
export function renderPlacement({ pod, node, nodes, advice, time, isUntried }: PlacementTable): string {
  if (isUntried === true)
    return [`${pod} has no node, and the scheduler is not trying to place it.`, '', ...advice, ''].join('\n');
  const head =
    node === undefined
      ? `${pod} is waiting for a node (last tried ${time}).`
      : `${pod} is on ${node}, chosen at ${time}.`;
  const rules = rulesOf(nodes);
  const rows = nodes.map((row) => [
    row.name === node ? `→ ${row.name}` : `  ${row.name}`,
    row.refusedBy.length > 0 ? '-' : row.total === undefined ? 'fits' : String(Math.round(row.total)),
    ...rules.map((rule) => (row.scores?.[rule] === undefined ? '' : String(Math.round(row.scores[rule])))),
    row.refusedBy.map(({ rule, reasons }) => `${rule}: ${reasons.join(', ')}`).join('; '),
  ]);
  const titles = ['  NODE', 'SCORE', ...rules, rows.some((row) => row.at(-1) !== '') ? 'REJECTED BY' : ''];
  return [head, '', table([titles, ...rows], '  '), ...(advice.length === 0 ? [] : [...advice, ''])].join(
    '\n',
  );
}
