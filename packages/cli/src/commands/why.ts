import { randomBytes } from 'node:crypto';
import type { Pod } from '@kubelab/api';
import { isMemberPod } from '@kubelab/api/pods';
import type { KubeClient } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { askPlacement, type PlacementTable, renderPlacement } from '@kubelab/inspect/placement';
import {
  diagnose,
  type Diagnosis,
  gather,
  pathOf,
  PODS,
  type Read,
  renderDiagnosis,
  type Subject,
} from '@kubelab/inspect/why';
import { type DriverLab, type OpenLab, openLab } from '@kubelab/lab';
import { requireCapability } from '@kubelab/lab/plan';
import { adminClient } from '../cluster/clients.ts';
import { examineUnits } from '../cluster/node-units.ts';
import {
  chooseNamespace,
  chooseOutput,
  findSubject,
  OBJECT_FLAGS,
  type ObjectWords,
  parseObject,
  readerOf,
  UnknownKindError,
} from '../cluster/object-arguments.ts';
import { boardOf } from '../cluster/question-board.ts';
import { defineCommand } from '../command.ts';
import { nameFlag } from '../core/text.ts';

const OUTPUTS: Readonly<Record<string, (diagnosis: Diagnosis, table?: PlacementTable) => string>> = {
  text: (diagnosis, table) =>
    [renderDiagnosis(diagnosis), table ? renderPlacement(table) : []].flat().join('\n'),
  json: (diagnosis, table) =>
    `${JSON.stringify({ ...table, ...diagnosis, explanation: diagnosis.explanation ?? null })}\n`,
};

export const why = defineCommand({
  usage: 'why <kind>/<name> [-n <namespace>]',
  summary:
    'Explains what blocks an object and suggests the next step, or says that it is healthy or could not be examined. ' +
    'For a pod it also shows how the scheduler rated each node.',
  flags: {
    ...OBJECT_FLAGS,
    output: {
      type: 'string',
      suggest: Object.keys(OUTPUTS),
      default: 'text',
      description: 'the output format (-o): text or json',
    },
  },
  words: [1, 2],
  suggest: [],
  async run({ flags, words }) {
    const isBareName = words.length === 1 && words[0]?.includes('/') === false;
    const object = parseObject(isBareName ? ['pod', ...words] : words);
    const render = chooseOutput(flags, OUTPUTS);
    const lab = await openLab(flags.name);
    using client = await adminClient(lab);
    const read = readerOf(client);
    const subject = await subjectOf(
      read,
      object,
      await chooseNamespace(lab, flags.namespace),
      words.length === 1,
    );
    const facts = await gather(read, subject, Date.now());
    const diagnosis = forLab(
      facts.isGone ? diagnose(facts) : await withUnits(diagnose(facts), subject, lab),
      lab,
    );
    const key = [subject.namespace ?? [], subject.name].flat().join('/');
    const isPod = subject.group === '' && subject.kind === 'Pod';
    // Fetch the scheduler's placement table for the pod. The table is optional, so errors are not fatal. It may still exist after the pod
    // is deleted.
    const table = !isPod
      ? undefined
      : await tableOf(lab, client, key).catch((error: unknown) => {
          if (!facts.isGone && !isMemberPod(facts.object as Pod))
            process.stderr.write(`Note: ${errorMessage(error)}\n`);
          return undefined;
        });
    if (facts.isGone && diagnosis.explanation === undefined && table === undefined)
      throw new Error(
        `${subject.kind} ${key} not found${isBareName ? `. For another kind, write <kind>/${subject.name}` : ''}`,
      );
    process.stdout.write(render(diagnosis, table));
    return diagnosis.outcome === 'unknown' && diagnosis.unread.length > 0 ? 1 : 0;
  },
});

/** Resolves the object to diagnose. In addition to kubectl's forms, a pod can be given as `NAMESPACE/NAME`. */
async function subjectOf(
  read: Read,
  object: ObjectWords,
  namespace: string,
  isOneWord: boolean,
): Promise<Subject> {
  const { kind: first, name } = object;
  if (/^(pods?|po)$/.test(first)) return { ...PODS, namespace, name };
  if (!isOneWord) return findSubject(read, object, namespace);
  const exists = (path: string) => read(path).then(Boolean, () => false);
  // `a/b` can mean either KIND/NAME or NAMESPACE/POD. If such a pod exists, it takes precedence.
  if (await exists(`${pathOf(PODS, first)}/${encodeURIComponent(name)}`))
    return { ...PODS, namespace: first, name };
  return findSubject(read, object, namespace).catch(async (error: unknown) => {
    if (
      error instanceof UnknownKindError &&
      (await exists(`/api/v1/namespaces/${encodeURIComponent(first)}`))
    )
      return { ...PODS, namespace: first, name };
    throw error;
  });
}

/**
 * Improves the diagnosis of a node with the state of its systemd units. They give more detail than the API, and show a stopped kubelet
 * sooner.
 */
async function withUnits(
  diagnosis: Diagnosis,
  { group, kind, name }: Subject,
  lab: OpenLab,
): Promise<Diagnosis> {
  const problem = group === '' && kind === 'Node' ? await examineUnits(lab, name) : undefined;
  if (problem === undefined) return diagnosis;
  const known = diagnosis.explanation?.cause === 'node' ? diagnosis.explanation : undefined;
  // If the kubelet runs but reports no status, use its log as the explanation. Skip this if the node is disconnected from the network.
  const isSilent = known?.next.includes('kubelab reconnect') === true;
  if (!problem.isDown && (!isSilent || (await lab.driver.status(lab)).get(name)?.isCut === true))
    return diagnosis;
  const { cause, answer, next } = problem;
  const explanation = { cause, answer, evidence: [...problem.evidence, ...(known?.evidence ?? [])], next };
  return { ...diagnosis, outcome: 'problem', summary: answer, details: [], explanation };
}

/** Adds `--name` to the kubelab commands that the diagnosis suggests as the next step, so that they act on this lab. */
function forLab(diagnosis: Diagnosis, { plan }: DriverLab): Diagnosis {
  const { explanation } = diagnosis;
  const next =
    explanation?.next.replace(
      /`(kubelab [^`]+?)( -- [^`]+)?`/g,
      (_, command: string, rest = '') => `\`${command}${nameFlag(plan)}${rest}\``,
    ) ?? '';
  return { ...diagnosis, explanation: explanation && { ...explanation, next } };
}

async function tableOf({ plan }: DriverLab, client: KubeClient, key: string) {
  const hint = 'run "kubectl describe pod" to see its events';
  requireCapability(plan, 'keepsSchedulerDecisions', hint);
  const table = await askPlacement(boardOf(client), key, randomBytes(6).toString('hex'));
  if (table !== undefined) return table;
  throw new Error(
    `the scheduler has no scores for ${key}. It keeps its last 1,000 decisions, and loses them when it restarts.`,
  );
}
