/** Compares an observation with a model. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { isPodReady, isPodTerminal } from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import type { Member } from './members.ts';
import { hasApi, hasContainers, type Model, nodeOf, settingOf } from './model.ts';
import type { Observation } from './observe.ts';
import { entriesOf, SETTING_NAMES, SETTINGS, type SettingName } from './settings.ts';

export interface Problem {
  readonly check: string;
  readonly detail: string;
  /** True if no command waits for this, so that the cluster may only need more time. */
  readonly mayHeal?: boolean;
}

/** What a run knows besides the model. */
export interface History {
  readonly uids: ReadonlyMap<string, string>;
  /** The members at the previous check. */
  readonly members: ReadonlyMap<string, Member>;
  /** The built-in permissions of a new lab. */
  readonly permissions: ReadonlySet<string>;
}

type Cluster = NonNullable<Observation['cluster']>;

export function* problemsOf(lab: Model, seen: Observation, history: History): Generator<Problem> {
  const { members, cluster } = seen;
  if (cluster !== undefined) {
    yield* checkNodes(lab, cluster);
    yield* checkObjects(lab, cluster);
    yield* checkPods(lab, cluster, history);
    yield* checkRoles(lab, cluster, history);
    yield* checkPorts(lab, cluster);
    yield* checkControllers(lab, cluster);
  }
  yield* checkSettings(lab, seen);
  yield* checkMembers(lab, members);
  yield* checkRestarts(lab, members, history.members);
  yield* checkFiles(lab, seen);
  yield* checkKubeconfigs(lab, seen);
}

function* compare(check: string, what: string, actual: unknown, expected: unknown, mayHeal = false) {
  if (isDeepStrictEqual(actual, expected)) return;
  yield {
    check,
    mayHeal,
    detail: `${what}: expected ${JSON.stringify(expected)}, found ${JSON.stringify(actual)}`,
  };
}

const kindOf = (lab: Model, member: string) => (nodeOf(lab, member) ? 'node' : member.replace(/-\d+$/, ''));
const isHealthy = ({ faults }: Model) => Object.keys(faults).length === 0;

function* checkNodes(lab: Model, { nodes }: Cluster) {
  const names = nodes
    .map(({ metadata }) => metadata.name)
    .filter((name) => name !== 'guest' || lab.guest !== 'unknown');
  const expected = [
    ...lab.contents.nodes.map(({ name }) => name),
    ...(lab.guest === 'joined' ? ['guest'] : []),
  ];
  yield* compare('nodes', 'the Nodes', names.toSorted(), expected.toSorted());

  for (const node of nodes) {
    const { name, labels = {} } = node.metadata;
    const wanted = nodeOf(lab, name);
    if (wanted === undefined) continue;

    const plain = Object.fromEntries(Object.entries(labels).filter(([key]) => !key.includes('/')));
    const own = wanted.ownLabel !== undefined && { own: wanted.ownLabel };
    yield* compare('labels', `the labels of ${name}`, plain, { ...wanted.labels, ...own });

    const taints = (node.spec.taints ?? []).map(({ key, value, effect }) => `${key}=${value}:${effect}`);
    yield* compare(
      'labels',
      `the taints of ${name}`,
      taints.filter((taint) => !taint.includes('/')),
      wanted.taints,
    );
    if (!isHealthy(lab)) continue;

    const state = { isReady: isNodeReady(node), taints: taints.filter((taint) => taint.includes('/')) };
    yield* compare('ready', name, state, { isReady: true, taints: [] }, true);
  }
}

function* checkObjects({ contents }: Model, { configMaps, deployments, services }: Cluster) {
  const texts = configMaps.flatMap(({ metadata, data }) => (data?.text ? [[metadata.name, data.text]] : []));
  yield* compare('objects', 'the ConfigMaps', Object.fromEntries(texts), contents.configMaps);

  const web = deployments.find(({ metadata }) => metadata.name === 'web');
  yield* compare('objects', 'the replicas of web', web?.spec.replicas, contents.replicas);

  const hasService = services.some(({ metadata }) => metadata.name === 'web');
  yield* compare('objects', 'the Service web exists', hasService, contents.isExposed === true);
}

function* checkPods(lab: Model, { pods }: Cluster, { uids }: History) {
  const bare = pods.filter(({ metadata }) => metadata.ownerReferences === undefined);
  const unexpected = bare.map(({ metadata }) => metadata.name).filter((name) => !(name in lab.contents.pods));
  yield* compare('pods', 'pods that should be deleted', unexpected, []);

  for (const [name, { node, isAtRisk }] of Object.entries(lab.contents.pods)) {
    const pod = bare.find(({ metadata }) => metadata.name === name);
    if (pod !== undefined || !isAtRisk)
      yield* compare('pods', `the UID of ${name}`, pod?.metadata.uid, uids.get(name));
    if (pod === undefined || isAtRisk) continue;

    yield* compare(
      'pods',
      `${name} has ended`,
      'deletionTimestamp' in pod.metadata || isPodTerminal(pod),
      false,
    );
    if (!(node in lab.faults)) yield* compare('ready', `${name} is Ready`, isPodReady(pod), true, true);
  }
}

function* checkRoles({ hasTodaysRoles }: Model, { permissions }: Cluster, history: History) {
  if (hasTodaysRoles)
    yield* compare(
      'roles',
      'missing permissions',
      [...history.permissions.difference(permissions)].slice(0, 5),
      [],
    );
}

function* checkPorts(lab: Model, { ports }: Cluster) {
  const { nodes } = lab.contents;
  const unwanted = [...ports.keys()].filter((port) => !nodes.some((node) => node.ports.includes(port)));
  yield* compare('ports', 'ports that should be closed', unwanted, []);

  for (const node of nodes.filter(({ name }) => !(name in lab.faults)))
    for (const port of node.ports)
      yield* compare(
        'ports',
        `${port} leads to ${node.name}`,
        ports.get(port)?.includes(node.name),
        true,
        true,
      );
}

function* checkControllers(lab: Model, { deployments, pods, services }: Cluster) {
  if ('controller-manager-1' in lab.faults) return;

  for (const { metadata, status } of deployments)
    yield* compare(
      'controllers',
      `the generation of ${metadata.name}`,
      status?.observedGeneration,
      metadata.generation,
      true,
    );

  const service = services.find(({ metadata }) => metadata.name === 'web');
  const hasAddress = String((service?.status?.loadBalancer?.ingress ?? []).length > 0);
  if (service)
    yield* compare('settings', 'the Service has an address', hasAddress, settingOf(lab, 'balancer'), true);
  if (!isHealthy(lab)) return;

  const live = pods.filter(
    (pod) => pod.metadata.labels?.app === 'web' && !pod.metadata.deletionTimestamp && !isPodTerminal(pod),
  );
  const scheduled = live.filter(({ spec }) => spec.nodeName !== undefined);
  yield* compare(
    'controllers',
    'the scheduled pods of web',
    scheduled.length,
    lab.contents.replicas ?? 0,
    true,
  );
}

function* checkSettings(lab: Model, { members, cluster }: Observation) {
  const expect = (name: SettingName, where: string, value: string) =>
    compare('settings', `${name} ${where}`, value, settingOf(lab, name));

  for (const [name, value] of entriesOf(cluster?.settings)) yield* expect(name, 'in the API', value);

  for (const name of SETTING_NAMES) {
    const { shownBy, initial } = SETTINGS[name];
    // Members that share a process have no command line of their own.
    if (shownBy === undefined || (lab.setup.isLight && !(shownBy.kind === 'node' && hasContainers(lab))))
      continue;

    for (const { name: member, state, words } of members.values()) {
      if (kindOf(lab, member) !== shownBy.kind || state !== 'running' || words.length < 2) continue;

      const match = words.map((word) => shownBy.word.exec(word)).findLast(Boolean);
      yield* expect(name, `of ${member}`, match ? (shownBy.means ?? String(match[1])) : initial);
    }
  }
}

function* checkMembers(lab: Model, members: Observation['members']) {
  const { setup, faults, phase, apiservers } = lab;
  const replicated = ['apiserver', 'scheduler', 'controller-manager'].flatMap((kind) =>
    Array.from({ length: apiservers }, (_, at) => `${kind}-${at + 1}`),
  );
  const controlPlane =
    setup.isLight && setup.driver === 'docker' ? ['control-plane'] : ['etcd-1', 'lb-1', ...replicated];
  const names = [...controlPlane, ...lab.contents.nodes.map(({ name }) => name)];

  for (const name of new Set([...names, ...members.keys()])) {
    const isWanted = phase === 'running' && (names.includes(name) || /^(images|dashboard)-/.test(name));
    const expected = !isWanted ? 'down' : faults[name] === 'cut' ? 'running' : (faults[name] ?? 'running');
    const state = members.get(name)?.state ?? 'down';
    // A component may keep crashing while it cannot reach the API.
    if (state === 'restarting' && expected === 'running' && (!hasApi(lab) || name in faults)) continue;

    yield* compare('members', name, state, expected, state === 'restarting');
  }
}

function* checkRestarts(lab: Model, members: Observation['members'], before: History['members']) {
  const { mayRestart } = lab;
  const hasReason = ({ name }: Member) =>
    name === 'control-plane'
      ? mayRestart.some((each) => each !== 'node' && !nodeOf(lab, each))
      : mayRestart.includes(name) || mayRestart.includes(kindOf(lab, name));

  const running = [...before.values()].filter(({ state }) => state === 'running' || state === 'paused');
  for (const [pid, sharing] of Map.groupBy(running, (member) => member.pid)) {
    if (sharing.some(hasReason)) continue;

    for (const { name, crashes } of sharing) {
      const now = members.get(name);
      if (now?.state === 'running' && now.crashes <= crashes)
        yield* compare('restarts', `the process of ${name}`, now.pid, pid);
    }
  }
}

function* checkFiles(lab: Model, { disks, cluster }: Observation) {
  for (const { name, files, mounts, volume } of lab.contents.nodes) {
    if (name in lab.faults) continue;

    // `start NODE` returns before the node has set up its file system.
    const [disk, mayHeal] = [disks.get(name), lab.isStarting === true];
    if (disk) yield* compare('files', `the files on ${name}`, disk.files, files, mayHeal);
    if (disk) yield* compare('mounts', `the mounts of ${name}`, disk.mounts, mounts, mayHeal);
    if (cluster) yield* compare('files', `the volume on ${name}`, cluster.volumes.get(name), volume, mayHeal);
  }
}

function* checkKubeconfigs({ kubeconfig }: Model, { kubeconfigs: { lab, user } }: Observation) {
  if (kubeconfig.isEdited)
    yield* compare('kubeconfig', "the user's namespace", lab.contexts[0]?.context.namespace, 'homework');

  const names = user.contexts.map(({ name }) => name);
  yield* compare('kubeconfig', "the user's own context exists", names.includes('work'), true);
  if (kubeconfig.isMerged) yield* compare('kubeconfig', "the number of the user's contexts", names.length, 2);
}

/** Checks that `up` has printed each change to an existing lab, and has said which settings must wait. */
export function* checkOutput(before: Model, after: Model, output: string): Generator<Problem> {
  if (before.phase === 'absent') return;
  const mention = (...words: string[]) =>
    output.split('\n').some((line) => words.every((word) => line.includes(word)))
      ? []
      : [{ check: 'output', detail: `no line mentions ${words.join(' and ')}:\n${output}` }];

  for (const node of after.contents.nodes) {
    const { name, labels } = node;
    const old = nodeOf(before, name);
    if (old === undefined) continue;

    for (const key of Object.keys({ ...old.labels, ...labels }))
      if (old.labels[key] !== labels[key]) yield* mention(name, key);
    if (!isDeepStrictEqual(old.taints, node.taints)) yield* mention(name, 'dedicated');
    for (const key of ['mounts', 'ports'] as const)
      if (!isDeepStrictEqual(old[key], node[key])) yield* mention(key);
  }
  if (after.contents.nodes.length > before.contents.nodes.length) yield* mention('Adding');

  for (const name of SETTING_NAMES.filter((each) => settingOf(before, each) !== settingOf(after, each))) {
    yield* mention(SETTINGS[name].flag('').replace(/=.*/, ''));
  }
}
