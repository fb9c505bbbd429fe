/**
 * What a lab must be like after each step. Pure, and independent of kubelab's code.
 *
 * An interrupted command may or may not have stored its change, so a step can have several outcomes. A run
 * keeps all models that agree with what it observes, and fails when none is left.
 */
import { isDeepStrictEqual } from 'node:util';
import { must } from '@kubelab/component-base';
import type { Entry, Sequence, Step, Up } from './sequence.ts';
import { entriesOf, SETTINGS, type SettingName, type Settings } from './settings.ts';

export interface NodeModel extends Required<Entry> {
  readonly index: number;
  /** The label that the user has set with kubectl. */
  ownLabel?: string | undefined;
  /** The text in the node's PersistentVolume. */
  volume?: string | undefined;
  /** The text of each file that the user has written on the node. */
  files: Record<string, string>;
}

/** What a save holds. */
export interface Contents {
  /** Sorted by index. */
  nodes: NodeModel[];
  configMaps: Record<string, string>;
  /** Pods without a controller. A pod is at risk once a fault has given Kubernetes a reason to end it. */
  pods: Record<string, { readonly node: string; isAtRisk?: true }>;
  replicas?: number | undefined;
  isExposed?: boolean | undefined;
}

export interface Model {
  /** Its `release` is deleted by the step `update`. */
  setup: Omit<Sequence, 'steps'>;
  phase: 'absent' | 'running' | 'stopped';
  /** The command that was interrupted. Until another one has finished the work, the lab is not checked. */
  unfinished?: Step['do'] | undefined;
  contents: Contents;
  apiservers: number;
  settings: Settings;
  faults: Record<string, 'down' | 'paused' | 'cut'>;
  saves: Record<string, Contents>;
  backup?: Model | undefined;
  hasImage?: boolean;
  hasTodaysRoles?: boolean;
  /** The state of the joined node. A reset may delete or restore its Node object. */
  guest?: 'joined' | 'unknown' | 'removed' | undefined;
  kubeconfig: { isEdited?: boolean; isMerged?: boolean };
  /** The names and kinds of the members that have had a reason to restart since the lab was last checked. */
  mayRestart: string[];
  /** True if the last step started a member without waiting for it. */
  isStarting?: boolean;
  /** True if the load balancer may still be running with an earlier list of nodes or ports. */
  isBalancerStale?: boolean;
  /** True while a released version's processes run after an update. `up` and `start` restart all of them. */
  isOutdated?: boolean;
}

export const UNDO = 'before-reset';
const EVERY_KIND = [
  'etcd',
  'apiserver',
  'lb',
  'images',
  'scheduler',
  'controller-manager',
  'node',
  'dashboard',
];

export function noLab(setup: Model['setup']): Model {
  const contents = { nodes: [], configMaps: {}, pods: {} };
  const empty = { settings: {}, faults: {}, saves: {}, kubeconfig: {}, mayRestart: [] };
  return { setup, phase: 'absent', contents, apiservers: 1, ...empty };
}

export const settingOf = ({ settings }: Model, name: SettingName) => settings[name] ?? SETTINGS[name].initial;
export const nodeOf = ({ contents }: Model, name: string) =>
  contents.nodes.find((node) => node.name === name);
export const hasContainers = ({ setup }: Model) => setup.driver !== 'hollow';
/**
 * With other timings, the test's pods tolerate unreachable nodes, so that a busy machine cannot evict them.
 */
export const evictsPods = ({ timings }: Model['setup']) => timings === 'light';

export function hasApi({ phase, faults }: Model): boolean {
  return phase === 'running' && !Object.keys(faults).some((member) => /^(etcd|apiserver|lb)-/.test(member));
}

/** Returns the possible states after a step. The model must allow the step: see `allowed.ts`. */
export function outcomes(before: Model, step: Step): Model[] {
  const after = applied(before.unfinished ? before : { ...before, mayRestart: [] }, step);
  const { interruption } = step;
  if (interruption === undefined) return [after];

  const unchanged = { ...structuredClone(before), mayRestart: [...after.mayRestart] };
  if (after.mayRestart.length > 0 && evictsPods(before.setup))
    for (const each of [unchanged, after]) endanger(each);

  // If the first undo was complete, the second one undoes it.
  const isUndo = step.do === 'reset' && step.name === UNDO && UNDO in after.saves;
  if (interruption.isRepeated) return isUndo ? [after, applied(after, step)] : [after];

  if (step.do === 'save') return [unchanged, after];
  // `up` merges the kubeconfig last, and no later command does that for it.
  const unmerged = { ...after, kubeconfig: before.kubeconfig };
  return [unchanged, unmerged, after].map((each) => ({ ...each, unfinished: step.do }));
}

export function distinct<T>(models: readonly T[]): T[] {
  return models.filter((model, at) => models.findIndex((each) => isDeepStrictEqual(each, model)) === at);
}

function applied(before: Model, step: Step): Model {
  const lab = structuredClone(before);
  const { contents } = lab;
  const node = (name: string) => must(nodeOf(lab, name));
  lab.isStarting = step.do === 'minikube node start' || (step.do === 'start' && step.member !== undefined);

  switch (step.do) {
    case 'up':
      up(lab, step);
      break;
    case 'minikube node add':
      // As in minikube, a new node gets the mounts of the first one.
      addNode(lab, { mounts: [...must(contents.nodes[0]).mounts] });
      up(lab, { do: 'up' });
      break;
    case 'minikube addons':
      changeSettings(lab, step.settings);
      break;
    case 'start':
      if (step.member === undefined) startAll(lab);
      else repair(lab, step.member);
      break;
    case 'stop':
      if (step.member === undefined) stopAll(lab);
      else stopMember(lab, step.member);
      break;
    case 'minikube node start':
      repair(lab, step.node);
      break;
    case 'minikube node stop':
      stopMember(lab, step.node);
      break;
    case 'kill':
    case 'pause':
    case 'cut':
      breakMember(lab, step.member, ({ kill: 'down', pause: 'paused', cut: 'cut' } as const)[step.do]);
      break;
    case 'resume':
    case 'reconnect':
      repair(lab, step.member);
      break;
    case 'remove':
    case 'minikube node delete':
      contents.nodes = contents.nodes.filter(({ name }) => name !== step.node);
      delete lab.faults[step.node];
      endanger(lab, step.node);
      lab.isBalancerStale = true;
      break;
    case 'save':
      lab.saves[step.name] = structuredClone(contents);
      break;
    case 'reset':
      reset(lab, step.name);
      break;
    case 'backup':
      lab.backup = { ...structuredClone(before), backup: undefined };
      break;
    case 'restore':
      return restored(lab);
    case 'down':
      return { ...noLab(lab.setup), backup: lab.backup };
    case 'load':
      lab.hasImage = true;
      break;
    case 'join':
      lab.guest = 'joined';
      break;
    case 'leave':
      lab.guest = 'removed';
      break;
    case 'update': {
      const { release: _, ...setup } = lab.setup;
      lab.setup = setup;
      lab.isOutdated = lab.phase === 'running';
      break;
    }
    case 'configmap':
      if (step.text === undefined) delete contents.configMaps[step.name];
      else contents.configMaps[step.name] = step.text;
      break;
    case 'run pod':
      contents.pods[step.name] = { node: step.node };
      break;
    case 'delete pod':
      delete contents.pods[step.name];
      break;
    case 'scale':
      contents.replicas = step.replicas;
      break;
    case 'expose':
      contents.isExposed = true;
      break;
    case 'label':
      node(step.node).ownLabel = step.text;
      break;
    case 'write volume':
      node(step.node).volume = step.text;
      break;
    case 'write file':
      node(step.node).files[step.path] = step.text;
      break;
    case 'edit kubeconfig':
      lab.kubeconfig.isEdited = true;
      break;
  }
  return lab;
}

function up(lab: Model, { flags, file, nodes = 1, apiservers = 1, mergesKubeconfig }: Up): void {
  const isNew = lab.phase === 'absent';
  changeSettings(lab, { ...file?.settings, ...flags });
  if (mergesKubeconfig) lab.kubeconfig.isMerged = true;

  for (const [entry, node] of matchEntries(lab.contents.nodes, file?.nodes ?? [])) {
    if (node === undefined) addNode(lab, entry);
    else changeNode(lab, node, entry);
  }
  while (lab.contents.nodes.length < nodes) addNode(lab, {});

  // Every member but etcd has the addresses of the API servers in its flags.
  if (apiservers > lab.apiservers) lab.mayRestart.push(...EVERY_KIND.filter((kind) => kind !== 'etcd'));
  lab.apiservers = Math.max(lab.apiservers, apiservers);

  if (isNew) stopAll(lab);
  startAll(lab);
  if (isNew) lab.saves['first-ready'] = structuredClone(lab.contents);
}

/** An entry describes the node with its name. Unnamed entries describe the other nodes in order. */
export function matchEntries(nodes: readonly NodeModel[], entries: readonly Entry[]) {
  const others = nodes.filter((node) => !entries.some(({ name }) => name === node.name));
  return entries.map(
    (entry) => [entry, entry.name ? nodes.find(({ name }) => name === entry.name) : others.shift()] as const,
  );
}

function addNode(lab: Model, entry: Entry): void {
  const index = freeIndex(lab.contents.nodes.map((node) => node.index));
  const plain = { name: `node-${index}`, labels: {}, taints: [], mounts: [], ports: [] };
  lab.contents.nodes = sorted([...lab.contents.nodes, { ...plain, ...entry, index, files: {} }]);
  lab.isBalancerStale = true;
}

function changeNode(lab: Model, node: NodeModel, entry: Entry): void {
  const changes = (key: 'mounts' | 'ports') => !isDeepStrictEqual(entry[key] ?? node[key], node[key]);
  // The controller manager is stopped while a node restarts, so that it evicts no pods.
  if (changes('mounts') || (changes('ports') && lab.setup.driver === 'docker'))
    lab.mayRestart.push(node.name, 'controller-manager');
  if (changes('ports')) lab.isBalancerStale = true;
  Object.assign(node, entry);
}

function changeSettings(lab: Model, settings: Settings): void {
  for (const [name, value] of entriesOf(settings)) {
    const old = settingOf(lab, name);
    if (value === old) continue;

    lab.settings[name] = value;
    lab.mayRestart.push(...SETTINGS[name].restarts);
  }
  if (lab.isBalancerStale && hasContainers(lab)) lab.mayRestart.push('lb');
}

function startAll(lab: Model): void {
  if (lab.isOutdated) stopAll(lab);
  if (lab.isBalancerStale && hasContainers(lab)) lab.mayRestart.push('lb');
  lab.isBalancerStale = false;
  revive(lab);
  lab.unfinished = undefined;
}

function revive(lab: Model): void {
  if (lab.phase === 'stopped') lab.hasTodaysRoles = lab.setup.release === undefined;
  for (const member of Object.keys(lab.faults)) repair(lab, member);
  lab.phase = 'running';
}

function stopAll(lab: Model): void {
  Object.assign(lab, { phase: 'stopped', faults: {}, unfinished: undefined });
  lab.isOutdated = false;
  lab.mayRestart.push(...EVERY_KIND);
}

function stopMember(lab: Model, member: string): void {
  // A node that shuts down terminates its pods, whatever they tolerate.
  endanger(lab, member);
  breakMember(lab, member, 'down');
}

function breakMember(lab: Model, member: string, fault: Model['faults'][string]): void {
  lab.faults[member] = fault;
  if (fault === 'down') lab.mayRestart.push(member);
  if (evictsPods(lab.setup)) endanger(lab, hasApi(lab) ? member : undefined);
}

function repair(lab: Model, member: string): void {
  delete lab.faults[member];
}

/** Puts the pods of one node, or of all nodes, at risk. */
function endanger({ contents }: Model, node?: string): void {
  for (const pod of Object.values(contents.pods))
    if (node === undefined || pod.node === node) pod.isAtRisk = true;
}

function reset(lab: Model, name: string): void {
  const [before, saved] = [lab.contents, structuredClone(must(lab.saves[name]))];

  // A node that the lab still has keeps its mounts, ports and files. Another one is recreated without files.
  const used = saved.nodes.flatMap((node) => nodeOf(lab, node.name)?.index ?? []);
  const nodes = saved.nodes.map((node): NodeModel => {
    const present = nodeOf(lab, node.name);
    if (present !== undefined) {
      const { index, mounts, ports, files } = structuredClone(present);
      return { ...node, index, mounts, ports, files };
    }

    const numberOf = (each: NodeModel) => Number(/^node-(\d+)$/.exec(each.name)?.[1]);
    const isFree = numberOf(node) > 0 && !used.includes(numberOf(node));
    const index = isFree ? numberOf(node) : freeIndex([...used, ...saved.nodes.map(numberOf)]);
    used.push(index);
    return { ...node, index, files: {} };
  });
  lab.contents = { ...saved, nodes: sorted(nodes) };

  const namesOf = (contents: Contents) => contents.nodes.map((node) => node.name).join();
  if (namesOf(before) !== namesOf(lab.contents)) lab.isBalancerStale = true;
  lab.mayRestart.push('controller-manager', 'scheduler', ...(lab.isBalancerStale ? ['lb'] : []));

  // If nothing differs, or the last reset did not finish, kubelab may keep an earlier undo save.
  if (lab.unfinished === undefined && differsVisibly(before, lab.contents)) lab.saves[UNDO] = before;
  else delete lab.saves[UNDO];

  if (lab.unfinished === 'reset') lab.unfinished = undefined;
  if (lab.guest !== undefined) lab.guest = 'unknown';
  revive(lab);
  lab.hasTodaysRoles = true;
}

function differsVisibly(a: Contents, b: Contents): boolean {
  const visible = ({ nodes, configMaps, pods, replicas }: Contents) => [
    nodes.map(({ name, labels, taints, ownLabel, volume }) => [name, labels, taints, ownLabel, volume]),
    configMaps,
    replicas,
    Object.keys(pods).filter((name) => !a.pods[name]?.isAtRisk && !b.pods[name]?.isAtRisk),
  ];
  return !isDeepStrictEqual(visible(a), visible(b));
}

/** A backup has neither the nodes' own files nor the unauthenticated port. */
function restored({ backup, setup }: Model): Model {
  const lab: Model = { ...structuredClone(must(backup)), setup, backup, kubeconfig: {} };
  for (const node of lab.contents.nodes) node.files = {};
  delete lab.settings.insecurePort;
  if (lab.guest !== undefined) lab.guest = 'unknown';

  stopAll(lab);
  startAll(lab);
  return lab;
}

function freeIndex(taken: readonly number[]): number {
  let index = 1;
  while (taken.includes(index)) index++;
  return index;
}

const sorted = (nodes: readonly NodeModel[]) => nodes.toSorted((a, b) => a.index - b.index);
