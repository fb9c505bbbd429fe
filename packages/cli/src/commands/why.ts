import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { Pod, Service } from '@kubelab/api';
import { isMemberPod } from '@kubelab/api/pods';
import type { KubeClient } from '@kubelab/client';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { WatchReport } from '@kubelab/inspect/failing-watches';
import { askPlacement, type PlacementTable, renderPlacement } from '@kubelab/inspect/placement';
import {
  diagnose,
  type Diagnosis,
  type Explanation,
  gather,
  NAMESPACES,
  pathOf,
  PODS,
  type Read,
  renderDiagnosis,
  renderScan,
  type Scan,
  scan,
  type ScanFinding,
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
  forLab,
  OBJECT_FLAGS,
  type ObjectWords,
  parseObject,
  readerOf,
  textReaderOf,
  UnknownKindError,
} from '../cluster/object-arguments.ts';
import { boardOf } from '../cluster/question-board.ts';
import { reachOf } from '../cluster/service-reach.ts';
import { defineCommand, toggle } from '../command.ts';
import { CAN_I_FLAGS, isCanI, whyCanI } from '../forbidden/can-i.ts';
import { etcdStatuses } from '../status/etcd-status.ts';
import { explainFullDisk } from '../status/full-disk.ts';
import { explainFullEtcd } from '../status/full-etcd.ts';
import { withLabProblem } from '../status/lab-problem.ts';
import { withWatches } from '../status/watch-text.ts';
import { checkWatches } from '../status/watches.ts';
import { forCompose } from '../terminal.ts';

/** The pod that represents a member shows the member's state a little later. */
const MEMBER_POD = { lagMs: 4000, pollMs: 500 };
/** A paused etcd member delays the answer by this much. */
const ETCD_MS = 3000;

const OUTPUTS: Readonly<Record<string, (diagnosis: Diagnosis | Scan, table?: PlacementTable) => string>> = {
  text: (diagnosis, table) =>
    'problems' in diagnosis
      ? renderScan(diagnosis)
      : [renderDiagnosis(diagnosis), table && isAboutPlacement(diagnosis) ? renderPlacement(table) : []]
          .flat()
          .join('\n'),
  json: (diagnosis, table) =>
    `${JSON.stringify({ ...table, ...diagnosis, explanation: diagnosis.explanation ?? null })}\n`,
};

/** The scheduler's table says nothing about a pod that has failed on its node. */
function isAboutPlacement({ explanation }: Diagnosis): boolean {
  return [undefined, 'unschedulable', 'surge', 'starting', 'completed', 'deleted'].includes(
    explanation?.cause,
  );
}

export const why = defineCommand({
  usage: 'why [<kind>/<name> | can-i <verb> <resource>] [-n <namespace> | -A] [--to <url>]',
  summary:
    'Finds the problems in a namespace, or explains what blocks one object, and suggests the next step. ' +
    'For a pod it also shows how the scheduler rated each node. With can-i, it explains why a request is allowed or Forbidden.',
  flags: {
    ...OBJECT_FLAGS,
    'all-namespaces': toggle('look for problems in the whole cluster (-A)'),
    to: {
      type: 'string',
      description: 'follow a request to this URL from the named pod, or else from outside the cluster',
    },
    ...CAN_I_FLAGS,
    output: {
      type: 'string',
      suggest: Object.keys(OUTPUTS),
      default: 'text',
      description: 'the output format (-o): text or json',
    },
  },
  words: [0, 3],
  suggest: [],
  async run({ flags, words }) {
    const render = chooseOutput(flags, OUTPUTS);
    if (isCanI(flags, words)) return void process.stdout.write(render(await whyCanI(flags, words)));
    if (flags.to !== undefined) return (await import('./why-path.ts')).whyPath(flags.to, flags, words);
    const isBareName = words.length === 1 && words[0]?.includes('/') === false;
    if (flags['all-namespaces'] && words.length > 0)
      throw new UsageError(
        'an object cannot be combined with --all-namespaces',
        'use -n to name its namespace',
      );
    const object = words.length === 0 ? undefined : parseObject(isBareName ? ['pod', ...words] : words);
    const lab = await openLab(flags.name);
    using client = await adminClient(lab);
    const read = readerOf(client, lab);
    const watches = checkWatches(lab);
    const disk = explainFullDisk(lab).catch(harmless('"kubelab status" reports the error'));
    const etcd = etcdStatuses(lab, ETCD_MS)
      .then((statuses) => explainFullEtcd(lab, statuses))
      .catch(harmless('"kubelab status" reports the error'));
    const print = async (found: Diagnosis, table?: PlacementTable, reach: readonly string[] = []) => {
      const diagnosis = withLabProblem(withLabProblem(found, 'etcd', await etcd), 'disk', await disk);
      const output = withReach(render(diagnosis, table), render === OUTPUTS['json'], reach);
      // A scan has the failing watches among its problems.
      process.stdout.write(
        'problems' in diagnosis
          ? output
          : withWatches(output, render === OUTPUTS['json'], await watches, lab),
      );
      return diagnosis.outcome === 'unknown' && diagnosis.unread.length > 0 ? 1 : 0;
    };
    if (flags['all-namespaces']) return print(await scanLab(lab, read, undefined, watches));
    const namespace = await chooseNamespace(lab, flags.namespace);
    const subject =
      object === undefined
        ? { ...NAMESPACES, namespace: undefined, name: namespace }
        : await subjectOf(read, object, namespace, words.length === 1);
    const facts = await gather(read, subject, Date.now(), textReaderOf(lab));
    const isActive = !facts.isGone && facts.object?.metadata.deletionTimestamp === undefined;
    if (subject.group === '' && subject.kind === 'Namespace' && isActive)
      return print(await scanLab(lab, read, subject.name, watches));
    const found = diagnose(facts);
    const units = facts.isGone ? undefined : await whyUnits(found.explanation, subject, lab);
    const explanation = units ?? found.explanation;
    const diagnosis: Diagnosis = {
      ...found,
      ...(units && { outcome: 'problem', summary: units.answer, details: [] }),
      explanation: explanation && forLab(explanation, lab),
    };
    const key = [subject.namespace ?? [], subject.name].flat().join('/');
    const isPod = subject.group === '' && subject.kind === 'Pod';
    // Fetch the scheduler's placement table for the pod. The table is optional, so errors are not fatal. It
    // may still exist after the pod is deleted.
    const table = !isPod
      ? undefined
      : await tableOf(lab, client, key).catch((error: unknown) => {
          if (!facts.isGone && isAboutPlacement(diagnosis) && !isMemberPod(facts.object as Pod))
            process.stderr.write(`Note: ${errorMessage(error)}\n`);
          return undefined;
        });
    if (facts.isGone && diagnosis.explanation === undefined && table === undefined)
      throw new Error(
        [
          `${subject.kind} ${key} not found`,
          isBareName && `For another kind, write <kind>/${subject.name}`,
          facts.quota?.answer,
        ]
          .filter(Boolean)
          .join('. '),
      );
    const isService = subject.group === '' && subject.kind === 'Service' && !facts.isGone;
    return print(
      diagnosis,
      table,
      isService && facts.object ? await reachOf(lab, facts.object as Service) : [],
    );
  },
});

/** Adds the lines that say how this machine can reach a Service. */
function withReach(answer: string, isJson: boolean, lines: readonly string[]): string {
  if (lines.length === 0) return answer;
  if (isJson) return `${JSON.stringify({ ...(JSON.parse(answer) as object), fromHost: lines })}\n`;
  return `${answer}\nFrom this machine:\n${lines.map((line) => `  ${forCompose(line)}\n`).join('')}`;
}

async function scanLab(
  lab: OpenLab,
  read: Read,
  namespace: string | undefined,
  watches: Promise<WatchReport>,
): Promise<Scan> {
  const look = () => scan(read, namespace, Date.now(), textReaderOf(lab), watches);
  let found = await look();
  const untilMs = performance.now() + MEMBER_POD.lagMs;
  const isEarly = () => blamesRunningMember(lab, read, found).catch(harmless('the scan is shown as it is'));
  while (performance.now() < untilMs && (await isEarly())) {
    await delay(MEMBER_POD.pollMs);
    found = await look();
  }

  const adapt = (findings: readonly ScanFinding[]) =>
    Promise.all(
      findings.map(async (each) => {
        const units = await whyUnits(each.explanation, each.subject, lab);
        return { ...each, explanation: forLab(units ?? each.explanation, lab) };
      }),
    );
  const [problems, pending, warnings, notes] = [
    await adapt(found.problems),
    await adapt(found.pending),
    await adapt(found.warnings),
    await adapt(found.notes),
  ];
  return { ...found, explanation: problems[0]?.explanation, problems, pending, warnings, notes };
}

/**
 * Whether a problem is about the pod of a member that is running, such as a standby that `up` has just
 * started.
 */
async function blamesRunningMember(lab: OpenLab, read: Read, { problems }: Scan): Promise<boolean> {
  for (const { subject } of problems) {
    if (subject.kind !== 'Pod' || subject.namespace !== 'kube-system') continue;
    const pod = await read<Pod>(`${pathOf(PODS, subject.namespace)}/${subject.name}`);
    if (pod === undefined || !isMemberPod(pod)) continue;

    const status = (await lab.driver.status(lab)).get(pod.metadata.annotations?.['kubelab.dev/member'] ?? '');
    if (status?.state === 'running' && status.isCut !== true) return true;
  }
  return false;
}

/**
 * Resolves the object to diagnose. In addition to kubectl's forms, a pod can be given as `NAMESPACE/NAME`.
 */
async function subjectOf(
  read: Read,
  object: ObjectWords,
  namespace: string,
  isOneWord: boolean,
): Promise<Subject> {
  const { kind: first, name } = object;
  if (/^(pods?|po)$/.test(first)) return { ...PODS, namespace, name };
  if (!isOneWord) return findSubject(read, object, namespace);
  const exists = (path: string) => read(path).then(Boolean);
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
 * Explains a node by the state of its systemd units. They give more detail than the API, and show a stopped
 * kubelet sooner.
 */
async function whyUnits(
  fromApi: Explanation | undefined,
  { group, kind, name }: Subject,
  lab: OpenLab,
): Promise<Explanation | undefined> {
  const problem = group === '' && kind === 'Node' ? await examineUnits(lab, name) : undefined;
  if (problem === undefined) return undefined;
  const known = fromApi?.cause === 'node' ? fromApi : undefined;
  // If the kubelet runs but reports no status, use its log as the explanation. Skip this if the node is
  // disconnected from the network.
  const isSilent = known?.changes?.some(({ action }) => action === 'start-member') === true;
  if (!problem.isDown && (!isSilent || (await lab.driver.status(lab)).get(name)?.isCut === true))
    return undefined;
  const { cause, answer, next } = problem;
  return { cause, answer, evidence: [...problem.evidence, ...(known?.evidence ?? [])], next };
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
