/** Converts containers to the Docker Engine API formats for `docker ps` and `docker inspect`. */
import type { Container } from './container.ts';
import { anyOf, type Filters, hasLabels } from './filters.ts';

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const NO_TIME = '0001-01-01T00:00:00Z';

export const CONTAINER_FILTERS = [
  'id',
  'name',
  'label',
  'status',
  'ancestor',
  'exited',
  'before',
  'since',
  'health',
  'network',
  'volume',
  'publish',
  'expose',
  'is-task',
];

/** Formats a duration as `docker ps` does, for example `About an hour`. */
export function durationWords(ms: number): string {
  const units: readonly (readonly [number, number, string])[] = [
    [2 * 365 * DAY, 365 * DAY, 'years'],
    [60 * DAY, 30 * DAY, 'months'],
    [14 * DAY, 7 * DAY, 'weeks'],
    [2 * DAY, DAY, 'days'],
    [1.5 * HOUR, HOUR, 'hours'],
    [2 * MINUTE, MINUTE, 'minutes'],
  ];
  if (ms < SECOND) return 'Less than a second';
  if (ms < 2 * SECOND) return '1 second';
  if (ms >= MINUTE && ms < 2 * MINUTE) return 'About a minute';
  if (ms >= HOUR && ms < 1.5 * HOUR) return 'About an hour';
  const [, unit, word] = units.find(([from]) => ms >= from) ?? [0, SECOND, 'seconds'];
  const count = word === 'hours' ? Math.round(ms / unit) : Math.floor(ms / unit);
  return `${count} ${word}`;
}

export function statusText(container: Container, nowMs: number): string {
  const since = (at: number | undefined) => durationWords(Math.max(0, nowMs - (at ?? container.createdAtMs)));
  if (container.state === 'created') return 'Created';
  if (container.state === 'running') return `Up ${since(container.startedAtMs)}`;
  return `Exited (${container.exitCode}) ${since(container.finishedAtMs)} ago`;
}

export function isWanted(container: Container, filters: Filters, all: readonly Container[]): boolean {
  const named = (wanted: string) => all.find(({ id, name }) => id.startsWith(wanted) || name === wanted);
  const { id, name, image, imageId, state, labels } = container;
  const has = (filter: string, fits: (value: string) => boolean) => anyOf(filters[filter], fits);
  const never = () => false;
  return (
    has('id', (value) => id.startsWith(value)) &&
    has('name', (value) => new RegExp(value).test(name) || new RegExp(value).test(`/${name}`)) &&
    has('status', (value) => value === state) &&
    has(
      'ancestor',
      (value) => [image, image.replace(/:[^:/]*$/, '')].includes(value) || imageId.includes(value),
    ) &&
    has('exited', (value) => state === 'exited' && container.exitCode === Number(value)) &&
    has('before', (value) => container.createdAtMs < (named(value)?.createdAtMs ?? 0)) &&
    has('since', (value) => container.createdAtMs > (named(value)?.createdAtMs ?? Infinity)) &&
    has('volume', (value) =>
      mountsOf(container).some((mount) => [mount.Source, mount.Destination].includes(value)),
    ) &&
    has('health', (value) => value === 'none') &&
    has('is-task', (value) => value === 'false') &&
    ['network', 'publish', 'expose'].every((filter) => has(filter, never)) &&
    hasLabels(labels, filters['label'])
  );
}

/** Converts a container to an entry of `docker ps`. */
export function listedContainer(container: Container, nowMs: number): object {
  return {
    Id: container.id,
    Names: [`/${container.name}`],
    Image: container.image,
    ImageID: container.imageId,
    Command: (container.spec.process?.args ?? []).join(' '),
    Created: Math.floor(container.createdAtMs / 1000),
    Ports: [],
    Labels: container.labels,
    State: container.state,
    Status: statusText(container, nowMs),
    HostConfig: { NetworkMode: networkMode(container) },
    NetworkSettings: { Networks: {} },
    Mounts: mountsOf(container),
  };
}

function networkMode({ isSandbox, ip, sandboxId }: Container): string {
  if (!isSandbox) return `container:${sandboxId}`;
  return ip === '' ? 'host' : 'default';
}

function mountsOf({ spec }: Container) {
  const binds = (spec.mounts ?? []).filter(({ type }) => type === 'bind');
  return binds.map(({ source = '', destination, options = [] }) => ({
    Type: 'bind',
    Source: source,
    Destination: destination,
    Mode: '',
    RW: !options.includes('ro'),
    Propagation: options.find((option) => /^r?(private|shared|slave)$/.test(option)) ?? 'rprivate',
  }));
}

/** Builds the response to `docker inspect` for a container. */
export function inspectedContainer(container: Container): object {
  const { spec, config, state, labels } = container;
  const words = spec.process?.args ?? [];
  const { uid = 0, gid = 0 } = spec.process?.user ?? {};
  const mounts = mountsOf(container);
  const security = config.linux?.security_context;
  const { cpu, memory } = spec.linux?.resources ?? {};
  const sourceOf = (path: string) => mounts.find(({ Destination }) => Destination === path)?.Source ?? '';
  return {
    Id: container.id,
    Created: time(container.createdAtMs),
    Path: words[0] ?? '',
    Args: words.slice(1),
    State: {
      Status: state,
      Running: state === 'running',
      Paused: false,
      Restarting: false,
      OOMKilled: container.isOutOfMemory,
      Dead: false,
      Pid: container.pid,
      ExitCode: container.exitCode,
      Error: container.error,
      StartedAt: time(container.startedAtMs),
      FinishedAt: time(container.finishedAtMs),
    },
    Image: container.imageId,
    ResolvConfPath: sourceOf('/etc/resolv.conf'),
    HostnamePath: sourceOf('/etc/hostname'),
    HostsPath: sourceOf('/etc/hosts'),
    LogPath: container.logPath,
    Name: `/${container.name}`,
    RestartCount: 0,
    Driver: 'overlayfs',
    Platform: 'linux',
    MountLabel: '',
    ProcessLabel: '',
    AppArmorProfile: '',
    ExecIDs: null,
    HostConfig: {
      Binds: mounts.map((mount) => `${mount.Source}:${mount.Destination}${mount.RW ? '' : ':ro'}`),
      NetworkMode: networkMode(container),
      RestartPolicy: { Name: 'no', MaximumRetryCount: 0 },
      LogConfig: { Type: 'json-file', Config: {} },
      CapAdd: security?.capabilities?.add_capabilities ?? null,
      CapDrop: security?.capabilities?.drop_capabilities ?? null,
      Privileged: security?.privileged ?? false,
      ReadonlyRootfs: spec.root?.readonly ?? false,
      OomScoreAdj: spec.process?.oomScoreAdj ?? 0,
      CgroupParent: (spec.linux?.cgroupsPath ?? '').replace(/\/[^/]*$/, ''),
      CpuShares: cpu?.shares ?? 0,
      CpuPeriod: cpu?.period ?? 0,
      CpuQuota: Math.max(0, cpu?.quota ?? 0),
      Memory: memory?.limit ?? 0,
      PortBindings: {},
    },
    GraphDriver: { Name: 'overlayfs', Data: null },
    Mounts: mounts,
    Config: {
      Hostname: spec.hostname ?? '',
      User: uid === 0 && gid === 0 ? '' : `${uid}:${gid}`,
      Tty: config.tty ?? false,
      OpenStdin: config.stdin ?? false,
      StdinOnce: config.stdin_once ?? false,
      Env: spec.process?.env ?? [],
      Entrypoint: config.command ?? null,
      Cmd: config.command === undefined ? (config.args ?? words) : (config.args ?? null),
      Image: container.image,
      WorkingDir: spec.process?.cwd ?? '',
      Labels: labels,
    },
    NetworkSettings: { IPAddress: container.ip, Ports: {}, Networks: {} },
  };
}

function time(ms: number | undefined): string {
  return ms === undefined ? NO_TIME : new Date(ms).toISOString();
}
