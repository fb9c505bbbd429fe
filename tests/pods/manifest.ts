/** Generates the spec of a pod. */
import type { Container, PersistentVolume, Pod, Volume } from '@kubelab/api';
import type { Dice } from './dice.ts';
import { ROOT_IMAGE, USER_IMAGE } from './images.ts';

/** A placeholder for the name of the pod and its objects, which is different in each run. */
export const NAME = '<name>';
/** A placeholder for the pod's folder on the node. */
export const FOLDER = '<folder>';
/** The numbers by which container.sh knows the probes. Only the liveness probe passes from the start. */
export const PROBES = { startupProbe: 1, readinessProbe: 2, livenessProbe: 3 } as const;
export type ProbeKind = keyof typeof PROBES;
export const CONTAINERS = ['init', 'sidecar', 'proxy', 'setup', 'main', 'second', 'debug'];

export type Spec = Pod['spec'] & { initContainers: Container[]; volumes: Volume[] };
/** The source of the PersistentVolume for each claim. */
export type Claims = Record<string, NonNullable<PersistentVolume['spec']>>;

export const portOf = (name: string) => 8000 + 10 * CONTAINERS.indexOf(name);

export function podSpec(dice: Dice, claims: Claims): Spec {
  const volumes = dice.some(0.6, [0, 1, 2]).map((number) => volume(dice, `volume-${number}`, claims));
  const names = [
    ...dice.some(0.25, ['init']),
    ...(dice.chance(0.25) ? ['sidecar', ...dice.some(0.3, [dice.pick('proxy', 'setup')])] : []),
  ];
  const containers = ['main', ...dice.some(names.length < 2 ? 0.15 : 0, ['second'])];
  const spec: Spec = {
    restartPolicy: dice.pick('Always', 'Always', 'OnFailure', 'Never'),
    initContainers: names.map((name) =>
      name === 'init' || name === 'setup'
        ? container(dice, name, volumes)
        : { ...server(dice, name, volumes), restartPolicy: 'Always' },
    ),
    containers: containers.map((name) => server(dice, name, volumes)),
    volumes: [...volumes, { name: 'test', hostPath: { path: FOLDER } }],
    securityContext: {
      ...dice.fields(0.35, { runAsUser: dice.pick(1000, 4321), fsGroup: 2000 }),
      ...dice.fields(0.15, {
        runAsGroup: 3000,
        supplementalGroups: [7000, 6000],
        fsGroupChangePolicy: 'OnRootMismatch',
        seccompProfile: { type: 'RuntimeDefault' },
        sysctls: [
          dice.pick(
            { name: 'kernel.shm_rmid_forced', value: '1' },
            { name: 'net.ipv4.ip_local_port_range', value: '20000 30000' },
            { name: 'net.ipv4.ip_unprivileged_port_start', value: '80' },
          ),
        ],
      }),
    },
    ...dice.fields(0.12, {
      hostname: 'host',
      subdomain: 'group',
      hostAliases: [{ ip: '192.0.2.1', hostnames: ['one.test', 'two.test'] }],
      dnsConfig: { searches: ['extra.test'], options: [{ name: 'ndots', value: '2' }, { name: 'rotate' }] },
      shareProcessNamespace: true,
      automountServiceAccountToken: false,
    }),
  };
  // containerd 1.6 cannot create a sandbox that has a group but no user.
  if (spec.securityContext?.runAsGroup !== undefined) spec.securityContext.runAsUser ??= 4321;
  // An HTTP postStart hook needs a server that is known to listen already.
  const sidecar = spec.initContainers.find(({ name }) => name === 'sidecar');
  if (sidecar !== undefined && dice.chance(0.4)) {
    addProbe(dice, sidecar, 'startupProbe');
    for (const main of spec.containers)
      main.lifecycle = { ...main.lifecycle, postStart: httpHook(dice, `${main.name}/poststart`, 'sidecar') };
  }
  return spec;
}

function volume(dice: Dice, name: string, claims: Claims): Volume {
  const mode = dice.fields(0.4, { defaultMode: dice.pick(0o400, 0o440, 0o755) });
  const keys = dice.fields(0.3, {
    items: [
      { key: 'a', path: 'a' },
      { key: 'b', path: 'deep/b', mode: 0o604 },
    ],
  });
  const items = [
    { path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } },
    ...dice.some(0.4, [
      { path: 'pod/name', fieldRef: { fieldPath: 'metadata.name' }, mode: 0o444 },
      { path: 'note', fieldRef: { fieldPath: "metadata.annotations['note']" } },
      { path: 'cpu', resourceFieldRef: { containerName: 'main', resource: 'requests.cpu', divisor: '1m' } },
    ]),
  ];
  const sources = [
    { configMap: { name: NAME, ...keys } },
    ...dice.some(0.5, [
      { secret: { name: NAME, items: [{ key: 'a', path: 'secret' }] } },
      { downwardAPI: { items } },
      { serviceAccountToken: { path: 'token' } },
    ]),
  ];
  const path = `${FOLDER}/${name}`;
  const claimName = `${NAME}-${name}`;
  const source = dice.pick<Omit<Volume, 'name'>>(
    { emptyDir: {} },
    { emptyDir: dice.fields(0.7, { medium: 'Memory', sizeLimit: '16Mi' }) },
    { configMap: dice.chance(0.8) ? { name: NAME, ...mode, ...keys } : { name: 'absent', optional: true } },
    { secret: { secretName: NAME, ...mode, ...keys } },
    { downwardAPI: { items, ...mode } },
    { projected: { sources, ...mode } },
    {
      hostPath: dice.pick(
        { path, type: 'Directory' },
        { path: `${path}/new`, type: dice.pick('', 'DirectoryOrCreate', 'FileOrCreate') },
      ),
    },
    { persistentVolumeClaim: { claimName, ...dice.fields(0.2, { readOnly: true }) } },
  );
  if (source.persistentVolumeClaim)
    claims[claimName] = dice.chance(0.6) ? { local: { path } } : { hostPath: { path } };
  return { name, ...source };
}

function mount(dice: Dice, { name, emptyDir, persistentVolumeClaim, secret, projected, configMap }: Volume) {
  const plain = { name, mountPath: `/v/${name}`, ...dice.fields(0.15, { readOnly: true }) };
  if (dice.chance(0.75)) return plain;
  if (secret || projected || configMap?.name === NAME) return { ...plain, subPath: 'a' };
  if (emptyDir || (persistentVolumeClaim && !persistentVolumeClaim.readOnly))
    return dice.chance(0.5) ? { ...plain, subPath: 'sub/path' } : { ...plain, subPathExpr: '$(STATE)' };
  return plain;
}

export function command(name: string, onSignal: string): string[] {
  return ['sh', '/test/container.sh', name, `${portOf(name)}`, onSignal];
}

export function container(dice: Dice, name: string, volumes: readonly Volume[]): Container {
  const words = command(name, dice.pick('0', '0', '143'));
  const field = dice.pick('metadata.name', 'status.podIP', 'status.hostIP', "metadata.labels['version']");
  return {
    name,
    image: dice.chance(0.8) ? ROOT_IMAGE : USER_IMAGE,
    imagePullPolicy: 'Never',
    ...dice.pick<Pick<Container, 'command' | 'args'>>(
      { command: words },
      { args: words },
      { command: words, args: ['$(PLAIN)', '$$(STATE)', '$(KEY)'] },
    ),
    env: [
      { name: 'STATE', value: 'state' },
      ...dice.some(0.25, [
        { name: 'PLAIN', value: dice.pick('x=y z', '') },
        { name: 'FIELD', valueFrom: { fieldRef: { fieldPath: field } } },
        { name: 'MEMORY', valueFrom: { resourceFieldRef: { resource: 'requests.memory', divisor: '1Mi' } } },
        { name: 'KEY', valueFrom: { configMapKeyRef: { name: NAME, key: 'a', optional: true } } },
        { name: 'SECRET', valueFrom: { secretKeyRef: { name: NAME, key: 'c', optional: true } } },
        { name: 'JOINED', value: '$(PLAIN)/$(KEY)/$(FROM_a)' },
      ]),
    ],
    envFrom: dice.some(0.15, [
      { prefix: 'FROM_', configMapRef: { name: NAME, optional: true } },
      { secretRef: { name: NAME, optional: true } },
    ]),
    volumeMounts: [{ name: 'test', mountPath: '/test' }, ...volumes.map((each) => mount(dice, each))],
    securityContext: dice.fields(0.15, {
      runAsUser: dice.pick(0, 0, 1001),
      runAsGroup: 3001,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: dice.fields(0.7, {
        add: [dice.pick('NET_ADMIN', 'CHOWN')],
        drop: [dice.pick('ALL', 'NET_RAW', 'CHOWN')],
      }),
    }),
    ...dice.fields(0.2, {
      workingDir: dice.pick('/etc', '/new/folder'),
      terminationMessagePolicy: 'FallbackToLogsOnError',
      resources: {
        requests: { cpu: '10m', memory: '8Mi' },
        limits: dice.fields(0.6, { cpu: '500m', memory: '64Mi' }),
      },
    }),
  };
}

/** Generates a container that may have probes and hooks. */
function server(dice: Dice, name: string, volumes: readonly Volume[]): Container {
  const result = { ...container(dice, name, volumes), ports: [{ name, containerPort: portOf(name) }] };
  for (const kind of dice.some<ProbeKind>(0.15, ['startupProbe', 'readinessProbe', 'livenessProbe']))
    addProbe(dice, result, kind);
  const exec = (hook: string, code: number) => ({
    exec: { command: ['sh', '-c', `echo '${name} ${hook} $(STATE)' >>/test/journal; exit ${code}`] },
  });
  result.lifecycle = {
    ...dice.fields(0.12, { postStart: exec('poststart', 0) }),
    ...dice.fields(0.3, {
      preStop: dice.pick<object>(
        exec('prestop', dice.pick(0, 0, 1)),
        httpHook(dice, `${name}/prestop`, name),
        {
          sleep: { seconds: 1 },
        },
      ),
    }),
  };
  return result;
}

function httpHook(dice: Dice, note: string, target: string) {
  return { httpGet: { port: portOf(target), path: dice.pick(`/cgi-bin/hook.sh/${note}`, '/absent') } };
}

export function addProbe(dice: Dice, target: Container, kind: ProbeKind): void {
  const [port, number] = [portOf(target.name), PROBES[kind]];
  const isLiveness = kind === 'livenessProbe';
  delete target.securityContext?.readOnlyRootFilesystem;
  target[kind] = {
    periodSeconds: 2,
    timeoutSeconds: 20,
    initialDelaySeconds: isLiveness ? 5 : 0,
    failureThreshold: kind === 'startupProbe' ? 100 : 2,
    ...dice.pick<object>(
      { httpGet: { port, path: `/state/${number}` } },
      { httpGet: { port: target.name, path: `/state/${number}` } },
      { tcpSocket: { port: port + number } },
      { exec: { command: ['test', '-e', `/$(STATE)/${number}`] }, periodSeconds: 4 },
    ),
  };
}
