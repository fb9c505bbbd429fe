/**
 * Collects a recording. The lab may be partly broken, so anything that cannot be read is listed as missing.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { isMemberPod, type Pod } from '@kubelab/api';
import { errorMessage, harmless, UsageError } from '@kubelab/component-base';
import { askPlacements } from '@kubelab/inspect/placement';
import { type History, idOf, type Recording } from '@kubelab/inspect/recording';
import { loggedFaults, type MemberStatus, type OpenLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import {
  describeLab,
  type MemberDescription,
  type MemberKind,
  type MemberPlan,
  membersOf,
} from '@kubelab/lab/plan';
import { storeOfFolder, StoreReader } from '@kubelab/supervisor/control/store-status';
import { adminClient } from '../cluster/clients.ts';
import { boardOf } from '../cluster/question-board.ts';
import { readTraces } from '../trace/read-traces.ts';
import { cleanRecording, UNREAD_SECRETS } from './clean-recording.ts';
import { readHistory, SECRET_TYPE } from './read-history.ts';
import { memberLogs, podLogs } from './read-logs.ts';
import { openStore } from './store-source.ts';

export const NO_HISTORY: History = { first: 1, last: 1, kinds: [], versions: [] };
const NO_TRACES: Recording['traces'] = { steps: [], missing: [], cursor: '' };
/** The maximum number of placement tables that the scheduler keeps. */
const TABLES_MAX = 1000;
/**
 * How many placement tables to request at once. The scheduler returns them all in one ConfigMap, which has
 * room for this many tables in a 100-node cluster.
 */
const TABLES_AT_ONCE = 25;
const ANSWER_MS = 30_000;

export async function gatherRecording(lab: OpenLab, hasLogs: boolean): Promise<Recording> {
  const { plan } = lab;
  const madeAtMs = Date.now();
  const missing: string[] = [];
  const tell = (sentence: string) => void missing.push(sentence);
  const attempt = <T>(what: string, otherwise: T, task: () => Promise<T>) =>
    task().catch((error: unknown) => {
      tell(`${what} are missing, because ${errorMessage(error).replace(/\.$/, '')}.`);
      return otherwise;
    });

  // 1. The nodes and components. Stopped ones are not queried, to avoid waiting for timeouts.
  const states = await attempt<ReadonlyMap<string, MemberStatus>>("The members' states", new Map(), () =>
    lab.driver.status(lab),
  );
  const isUp = ({ name }: MemberPlan) =>
    states.get(name)?.state === 'running' && states.get(name)?.isCut !== true;
  const countUp = (kind: MemberKind) => membersOf(plan, kind).filter(isUp).length;
  const faults = await attempt('The injected faults', [], () => loggedFaults(lab.folder.images));
  const raft = await raftViews(lab, membersOf(plan, 'etcd').filter(isUp));
  const noApi = await whyNoApi(lab, countUp);
  const withApi = <T>(task: () => Promise<T>) =>
    noApi === undefined ? task() : Promise.reject(new Error(noApi));
  const options = { tell, read: (path: string) => withApi(() => readApiText(lab, path)) };

  // 2. The objects. They are read before the scheduler is queried, because that query writes to the cluster.
  const secrets: (object | undefined)[] = [];
  let isWhole = false;
  const history = await attempt('All objects', NO_HISTORY, async () => {
    using store = await openStore(lab, isUp);
    if (store.caveat !== undefined) tell(store.caveat);
    const read = await readHistory(store, { ...options, onSecret: (secret) => secrets.push(secret) });
    isWhole = read.last === store.last;
    return read;
  });
  if (secrets.includes(undefined))
    throw new UsageError(
      `cannot record the lab, because ${UNREAD_SECRETS}`,
      'Secrets that are encrypted at rest need a working API server: see "kubelab status"',
    );
  const lastOf = (resource: string) => {
    const own = history.versions.filter(
      ({ kind }) => history.kinds[kind]?.group === '' && history.kinds[kind].resource === resource,
    );
    return [...new Map(own.map((version) => [idOf(version), version])).values()];
  };

  // 3. Data that only running components have. API servers keep their traces in memory, so etcd is not
  //    needed.
  const traces = await attempt('The traces', NO_TRACES, async () => {
    if (countUp('apiserver') === 0) throw new Error('no API server can be reached');
    return await inTime(readTraces(lab));
  });
  missing.push(...traces.missing);
  const steps = traces.steps.filter(({ revision = 0 }) => revision <= history.last);
  const pods = lastOf('pods').filter(({ object }) => object === undefined || !isMemberPod(object as Pod));
  const newest = pods.toSorted((a, b) => b.revision - a.revision).map(({ key }) => key);
  const placements = await attempt("The scheduler's tables", [], () =>
    withApi(() => tablesOf(lab, newest, countUp('scheduler') > 0)),
  );
  const nodes = lastOf('nodes').flatMap(({ key: name, object }) => {
    const member = plan.members.find((each) => each.name === name);
    return object === undefined
      ? []
      : [{ name, isUp: member === undefined || isUp(member), keepsLogs: describeLab(plan).hasContainers }];
  });
  const present = pods.flatMap(({ object }) => (object === undefined ? [] : [object as Pod]));
  const ofMembers = hasLogs ? await attempt('The logs of members', [], () => memberLogs(lab, options)) : [];
  const ofPods = hasLogs
    ? await attempt('The logs of pods', [], () => withApi(() => podLogs(present, nodes, options)))
    : [];
  if (!hasLogs) tell('All logs were left out on request.');

  // 4. Redaction. The logs are newer than the history, so they may contain Secrets that are not in the
  //    history.
  const latest = await withApi(() => presentSecrets(lab)).catch(harmless('the logs of pods are left out'));
  const knowsSecrets = latest !== undefined && isWhole;
  if (!knowsSecrets && ofPods.length > 0) tell(`The logs of pods are missing, because ${UNREAD_SECRETS}.`);
  const logs = knowsSecrets ? [...ofMembers, ...ofPods] : ofMembers;
  const raw: Recording = {
    lab: plan.name,
    driver: plan.driver,
    madeAtMs,
    members: describeLab(plan).members.map((member) =>
      recordedMember(member, states.get(member.name), raft[member.name]),
    ),
    raft,
    history,
    faults,
    placements,
    traces: { ...traces, steps },
    logs,
    missing,
  };
  return cleanRecording(raw, [...secrets, ...(latest ?? [])]);
}

function recordedMember(
  { name, kind, program, leadsUnelected }: MemberDescription,
  status: MemberStatus | undefined,
  view: RaftView | undefined,
): Recording['members'][number] {
  const { state = 'down', isCut = false } = status ?? {};
  const store = view && {
    id: view.id,
    leader: view.leader ?? '',
    isLearner: view.role === 'learner',
    term: view.term,
    index: view.commit,
  };
  return {
    name,
    kind,
    state,
    isCut,
    ...(store && { store }),
    ...(program && { program }),
    isLeader: leadsUnelected,
  };
}

export async function presentSecrets(lab: OpenLab): Promise<object[]> {
  const { items } = JSON.parse(await readApiText(lab, '/api/v1/secrets')) as { items: object[] };
  return items.map((item) => ({ ...item, ...SECRET_TYPE }));
}

/**
 * Returns the reason why the API is unavailable, or undefined if it responds. No request is sent if the
 * members' states already show that it is down.
 */
async function whyNoApi(lab: OpenLab, countUp: (kind: MemberKind) => number): Promise<string | undefined> {
  if (countUp('apiserver') === 0) return 'no API server can be reached';
  if (countUp('lb') === 0) return 'the API load balancer cannot be reached';
  if (!describeLab(lab.plan).hasExternalEtcd && countUp('etcd') <= membersOf(lab.plan, 'etcd').length / 2)
    return 'etcd has no quorum';
  return readApiText(lab, '/api/v1/namespaces?limit=1').then(
    () => undefined,
    (error: unknown) => `API requests fail (${errorMessage(error).slice(0, 200)})`,
  );
}

interface RaftView {
  readonly id: string;
  readonly role: string;
  readonly leader?: string;
  readonly term: number;
  readonly commit: number;
}

async function raftViews(lab: OpenLab, members: readonly MemberPlan[]): Promise<Record<string, RaftView>> {
  const reader = new StoreReader(() => storeOfFolder(lab));
  const ask = (name: string) => reader.log(name, 0) as Promise<RaftView>;
  const asked = members.map(
    async ({ name }) =>
      [
        name,
        await ask(name).catch(() => {
          // Retry once, because `StoreReader` has a short timeout that is tuned for the dashboard.
          return ask(name);
        }),
      ] as const,
  );
  return Object.fromEntries(
    (await Promise.allSettled(asked)).flatMap((answer) =>
      answer.status === 'fulfilled' ? [answer.value] : [],
    ),
  );
}

async function tablesOf(lab: OpenLab, pods: readonly string[], hasScheduler: boolean) {
  if (!describeLab(lab.plan).keepsSchedulerDecisions)
    throw new Error("upstream's scheduler does not keep them");
  if (!hasScheduler) throw new Error('no scheduler is running');
  using client = await adminClient(lab);
  const ask = async () => {
    const tables = [];
    for (let at = 0; at < Math.min(pods.length, TABLES_MAX); at += TABLES_AT_ONCE)
      tables.push(
        ...(await askPlacements(
          boardOf(client),
          pods.slice(at, at + TABLES_AT_ONCE),
          `${randomBytes(6).toString('hex')}-`,
        )),
      );
    return tables;
  };
  return await inTime(ask());
}

async function inTime<T extends object>(asked: Promise<T>): Promise<T> {
  const answer = await Promise.race([asked, delay(ANSWER_MS, undefined, { ref: false })]);
  if (answer === undefined) throw new Error(`there was no response within ${ANSWER_MS / 1000} s`);
  return answer;
}
