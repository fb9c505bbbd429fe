/** Turns the recording of a pod into facts that do not depend on the cluster, such as `states of main`. */
import type { ContainerStatus, PodStatus } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { PROBES } from './manifest.ts';

type Status = DeepReadonly<PodStatus>;

interface PodEvent {
  /** A container's name, or `pod`. */
  readonly about: string;
  readonly type: string;
  readonly reason: string;
  readonly message: string;
}

export interface History {
  readonly statuses: Status[];
  readonly events: PodEvent[];
  isGone: boolean;
}

export interface Recording extends History {
  /** The index of the status at each point where the scenario let it settle. */
  readonly settled: Record<string, number>;
  /** The output of each `look` command of container.sh. */
  readonly views: Record<string, string>;
  /** The starts, hooks, signals and exits that the containers noted, in order. */
  readonly journal: string;
  /** Why the scenario did not reach its end. */
  readonly problem?: string | undefined;
}

export type Facts = ReadonlyMap<string, string>;
type Fact = readonly [key: string, value: string];

const words = (...all: (string | number | false | undefined)[]) =>
  all.filter((word) => word !== undefined && word !== false).join(' ');

function containersOf({
  initContainerStatuses = [],
  containerStatuses = [],
  ephemeralContainerStatuses = [],
}: Status) {
  return [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses];
}

function stateOf({ restartCount, state = {} }: DeepReadonly<ContainerStatus>): string {
  const { waiting, terminated } = state;
  return words(
    `#${restartCount}`,
    ...Object.keys(state),
    (waiting ?? terminated)?.reason,
    terminated?.exitCode,
  );
}

function eventOf({ about, type, reason, message }: PodEvent): string {
  return words('event', about, type, reason, /^\w+ probe \w+/.exec(message)?.[0]);
}

/** Describes the pod's present state and its events, in the lines that a scenario waits for. */
export function summaryOf({ statuses, events }: History): string {
  const status = statuses.at(-1) ?? {};
  return [
    `phase ${status.phase}`,
    ...(status.conditions ?? []).map((condition) => `${condition.type} ${condition.status}`),
    ...containersOf(status).flatMap((each) => [
      words(each.name, stateOf(each), each.started && 'started', each.ready && 'ready'),
      words(each.name, 'cpu', each.resources?.limits?.['cpu']),
    ]),
    ...events.map(eventOf),
  ].join('\n');
}

export function factsOf(recording: Recording): Facts {
  const { statuses, events, settled, views, journal, problem } = recording;
  const points = problem === undefined ? { ...settled, 'when deleted': statuses.length - 1 } : settled;
  const facts: Fact[] = [
    ['scenario', problem ?? 'completed'],
    ...sequences(statuses),
    ...Object.entries(points).flatMap(([point, index]) => fields(`status ${point}: `, statuses[index])),
    ...events
      .filter((event) => !isAccidental(event, journal))
      .map((event): Fact => [eventOf(event), 'recorded']),
    ...Object.entries(views).flatMap(([title, text]) => view(title, text)),
    ...notes(journal),
  ];
  const addresses = new Map(
    statuses.flatMap(({ podIP, hostIP }) => [[podIP, '<pod IP>'] as const, [hostIP, '<host IP>']]),
  );
  const hideAddresses = (text: string) =>
    text.replaceAll(/\b(?!127\.|192\.0\.2\.)\d+(\.\d+){3}\b/g, (ip) => addresses.get(ip) ?? '<IP>');
  return new Map(facts.map(([key, value]) => [key, hideAddresses(value)]));
}

/**
 * Reports whether an event comes from a probe that met a container as it stopped, or from a cache that was
 * slow to fill.
 */
function isAccidental({ about, reason, message }: PodEvent, journal: string): boolean {
  if (message.startsWith('Liveness probe failed'))
    return !journal.includes(`${about} fail ${PROBES.livenessProbe}`);
  if (reason === 'Unhealthy') return message.includes('probe errored') && !message.includes('absent');
  return /failed to sync \w+ cache|no relationship found|not registered/.test(message);
}

function joined(facts: readonly Fact[], join: (values: string[]) => string): Fact[] {
  return [...Map.groupBy(facts, ([key]) => key)].map(([key, all]) => [
    key,
    join(all.map(([, value]) => value)),
  ]);
}

/**
 * Each part of the status has its own sequence, because a kubelet may report two changes in one write or in
 * two.
 */
function sequences(statuses: readonly Status[]): Fact[] {
  const all = statuses.flatMap((status): Fact[] => [
    ['phases', words(status.phase)],
    ...(status.conditions ?? []).map((condition): Fact => [`condition ${condition.type}`, condition.status]),
    ...containersOf(status).flatMap((each): Fact[] => [
      [`states of ${each.name}`, stateOf(each)],
      [`readiness of ${each.name}`, `${each.ready}`],
    ]),
  ]);
  return joined(all, (values) => values.filter((value, index) => value !== values[index - 1]).join(' → '));
}

/** Returns a fact for each field. Of times and IDs, only their presence counts. */
function fields(path: string, value: unknown): Fact[] {
  if (value === null || value === undefined || value === '') return [];
  if (typeof value !== 'object')
    return [[path, /(Time|At|ID)$/.test(path) ? 'set' : withoutSuffix(JSON.stringify(value))]];
  return Object.entries(value).flatMap(([key, item]) =>
    fields(`${path}.${Array.isArray(value) ? withoutSuffix(item.name ?? item.type ?? key) : key}`, item),
  );
}

const withoutSuffix = (text: string) => text.replace(/(?<=kube-api-access)-\w+/, '');

/** Lines that describe the machine, not the pod. */
const OF_MACHINE = /^mount \/sys\/fs\/cgroup\//;

function view(title: string, text: string): Fact[] {
  const lines = text
    .replaceAll(/\.\.(\d{4}_[\d_.]+|data-\d+)/g, '..<version>')
    .replaceAll(/eyJ[\w.-]+/g, '<token>')
    // Kubernetes writes the resolver's options in random order.
    .replace(/(?<=resolv\.conf=options ).*/, (options) => options.split(' ').toSorted().join(' '))
    .split('\n')
    .filter((line) => line !== '' && !OF_MACHINE.test(line));
  const all = lines.map((line): Fact => {
    const [key, ...value] = line.split('=');
    return [`${title}: ${key}`, value.join('=').trim()];
  });
  return joined(all, (values) => values.join(' | '));
}

function notes(journal: string): Fact[] {
  const running = new Set<string>();
  const all = [...journal.matchAll(/^(\w+) (.*)$/gm)].map(([, name = '', note = '']): Fact => {
    if (note === 'start') running.add(name);
    if (note.startsWith('exit')) running.delete(name);
    // A postStart hook runs at the same time as the container's program.
    if (note.startsWith('poststart')) return [`postStart hooks of ${name}`, note];
    const isOrdered = note.startsWith('SIG') && (name === 'sidecar' || name === 'proxy');
    return [
      `journal of ${name}`,
      words(note, isOrdered && `(running: ${[...running].toSorted().join(', ')})`),
    ];
  });
  return joined(all, (values) => values.join(' → '));
}
