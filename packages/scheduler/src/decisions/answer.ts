import { ConfigMap, isStatus } from '@kubelab/api';
import { type PlacementTable, QUESTIONS } from '@kubelab/api/placement';
import type { ControllerDeps } from '@kubelab/client';
import { contain, errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';

/**
 * Clients ask the scheduler about a pod through the ConfigMap `QUESTIONS`. A client adds the entry
 * `ask-<id>: default/web-1`. The scheduler replaces it with `answer-<id>`, which the client then removes.
 *
 * With this design, only users who may write to the ConfigMap can ask. The scheduler needs no open port, and
 * the only idle cost is one watch. Upstream's bootstrap role for the scheduler already allows access to this
 * ConfigMap.
 */

const ASK = 'ask-';
const ANSWER = 'answer-';
/** The maximum number of answers to retain if clients do not remove them. */
const ANSWERS_MAX = 20;
const RETRY_MS = 2000;

interface Deps extends Pick<ControllerDeps, 'client' | 'clock' | 'log'> {
  /** Returns the table for the pod `namespace/name`. */
  readonly explain: (key: string) => PlacementTable | undefined;
}

/**
 * Watches a ConfigMap for requests to explain a pod's placement, and answers them until `signal` is aborted.
 */
export async function answerQuestions(deps: Deps, signal: AbortSignal): Promise<void> {
  const { client, clock, log } = deps;
  const scope = { namespace: QUESTIONS.namespace, fieldSelector: `metadata.name=${QUESTIONS.name}` };
  while (!signal.aborted) {
    try {
      for await (const event of client.watch(ConfigMap, { ...scope, signal })) {
        if (event.type === 'ADDED' || event.type === 'MODIFIED') await answerAll(event.object, deps);
      }
    } catch (error) {
      if (!signal.aborted) log.info('failed to watch for explain requests', { err: errorMessage(error) });
    }
    await clock.sleep(RETRY_MS, signal).catch(harmless('only an abort interrupts the sleep'));
  }
}

async function answerAll(questions: ConfigMap, { client, explain, log }: Deps): Promise<void> {
  const data = answered(questions.data ?? {}, (key) => contain(log, 'explaining', () => explain(key)));
  if (data === undefined) return;
  try {
    await client.update(ConfigMap, { ...questions, data });
  } catch (error) {
    // A conflict means that another question was added to the ConfigMap in the meantime. Ignore it, because
    // the next watch event contains both questions.
    if (!isStatus(error, 'Conflict')) throw error;
  }
}

type Data = Readonly<Record<string, string>>;

/**
 * Answers the queries about pods that are stored in the ConfigMap's data. Returns the data with each query
 * replaced by its answer, or undefined if there are no queries.
 */
export function answered(data: Data, explain: Deps['explain']): Data | undefined {
  const questions = Object.entries(data).filter(([key]) => key.startsWith(ASK));
  if (questions.length === 0) return undefined;
  const answers = questions.map(([key, pod]) => [
    `${ANSWER}${key.slice(ASK.length)}`,
    JSON.stringify(explain(pod) ?? null),
  ]);
  const others = Object.entries(data).filter(([key]) => !key.startsWith(ASK));
  return Object.fromEntries([...others.slice(-ANSWERS_MAX), ...answers]);
}
