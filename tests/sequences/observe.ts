/**
 * Reads what is really in effect, from the API, the running processes and the nodes. It never reads the lab's
 * plan.
 */
import { once } from 'node:events';
import { connect } from 'node:tls';
import type {
  ClusterRole,
  ClusterRoleBinding,
  ConfigMap,
  Deployment,
  Node,
  PersistentVolumeClaim,
  Pod,
  Service,
} from '@kubelab/api';
import { type Member, membersOf, onNode, readIfPresent, volumeFile } from './members.ts';
import { hasApi, hasContainers, type Model } from './model.ts';
import { NODE_FILES } from './sequence.ts';
import { type Kubeconfig, readKubeconfig, type Session } from './session.ts';
import { API_VERSION, NONE, SETTINGS, type Settings } from './settings.ts';
import { APPS, apply, CORE, deployment, podSpec } from './user-actions.ts';

const CONNECT_MS = 5000;

export interface Observation {
  readonly members: ReadonlyMap<string, Member>;
  /** For each running node with containers, the user's files and the names of the mounts. */
  readonly disks: ReadonlyMap<string, { readonly files: Record<string, string>; readonly mounts: string[] }>;
  readonly kubeconfigs: { readonly lab: Kubeconfig; readonly user: Kubeconfig };
  /** Undefined while the API is meant to be down. */
  readonly cluster: Awaited<ReturnType<typeof observeCluster>> | undefined;
}

/** `lab` only says what can be read. `turn` differs for each step. */
export async function observe(session: Session, lab: Model, turn: number): Promise<Observation> {
  const members = await membersOf(session, lab.setup);
  const running = [...members.values()].filter(({ state }) => state === 'running');
  return {
    members,
    disks: new Map(hasContainers(lab) ? running.map((member) => [member.name, diskOf(member)]) : []),
    kubeconfigs: {
      lab: readKubeconfig(session.lab.kubeconfig),
      user: readKubeconfig(session.userKubeconfig),
    },
    cluster: hasApi(lab) ? await observeCluster(session, lab, members, turn) : undefined,
  };
}

function diskOf(member: Member) {
  const read = (path: string) => readIfPresent(onNode(member, path));
  const files = NODE_FILES.flatMap((path) => (read(path) === undefined ? [] : [[path, read(path)]]));
  const mounts = ['a', 'b'].flatMap((name) => read(`/mnt/from-host-${name}/name`) ?? []);
  return { files: Object.fromEntries(files) as Record<string, string>, mounts };
}

async function observeCluster(session: Session, lab: Model, members: Observation['members'], turn: number) {
  // Each step changes this Deployment, so that its status shows whether the controllers are working.
  await apply(
    session,
    APPS,
    'Deployment',
    'probe',
    deployment(lab.setup, 'probe', 0, { minReadySeconds: turn }),
  );

  const [nodes, pods, configMaps, claims, services, settings, ports, permissions] = await Promise.all([
    session.list<Node>('/api/v1/nodes'),
    session.list<Pod>(`${CORE}/pods`),
    session.list<ConfigMap>(`${CORE}/configmaps`),
    session.list<PersistentVolumeClaim>(`${CORE}/persistentvolumeclaims`),
    session.list<Service>(`${CORE}/services`),
    settingsInEffect(session, lab),
    nodesBehindPorts(session),
    permissionsOf(session),
  ]);
  const deployments = await session.list<Deployment>(`${APPS}/deployments`);

  const volumes = new Map<string, string | undefined>();
  for (const { metadata, spec } of claims) {
    const node = members.get(metadata.name);
    if (node)
      volumes.set(node.name, readIfPresent(volumeFile(session, lab.setup, node, spec.volumeName ?? '')));
  }
  return { nodes, pods, configMaps, deployments, services, volumes, settings, ports, permissions };
}

/** Returns the settings that show in the behavior of the API. */
async function settingsInEffect(session: Session, { setup }: Model): Promise<Settings> {
  const isServed = async (version: string) => {
    const { code } = await session.request({ method: 'GET', path: `/apis/${version}` });
    return { 200: 'true', 404: 'false' }[code] ?? `HTTP ${code}`;
  };

  const body = { metadata: { name: 'dry' }, spec: { ...podSpec(setup), tolerations: [] } };
  const pod = await session.ask<Pod>({ method: 'POST', path: `${CORE}/pods?dryRun=All`, body });
  const seconds = String(
    pod.spec.tolerations?.find(({ key }) => key?.endsWith('/not-ready'))?.tolerationSeconds,
  );

  const open: string[] = [];
  for (const [name, port] of session.ports) {
    if (!SETTINGS.insecurePort.values.includes(name)) continue;

    const options = { signal: AbortSignal.timeout(CONNECT_MS), headers: { connection: 'close' } };
    const answer = await fetch(`http://127.0.0.1:${port}${CORE}/pods`, options).then(
      (each) => each.text(),
      String,
    );
    if (answer.includes('PodList')) open.push(name);
  }

  return {
    metrics: await isServed('metrics.k8s.io/v1beta1'),
    runtimeConfig: await isServed(API_VERSION),
    apiserverArg: SETTINGS.apiserverArg.values.includes(seconds) ? seconds : NONE,
    insecurePort: open.join(' and ') || NONE,
  };
}

/** Returns the names in the certificate of the kubelet that answers on each of the test's ports. */
async function nodesBehindPorts({ ports }: Session): Promise<Map<string, string[]>> {
  const found = new Map<string, string[]>();
  for (const [name, port] of ports) {
    if (SETTINGS.insecurePort.values.includes(name)) continue;

    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false });
    const signal = AbortSignal.timeout(CONNECT_MS);
    const isOpen = await once(socket, 'secureConnect', { signal }).then(Boolean, () => false);
    if (isOpen) found.set(name, socket.getPeerCertificate().subjectaltname?.split(/(?:^|, )DNS:|, /) ?? []);
    socket.destroy();
  }
  return found;
}

/**
 * Returns a line for each verb that a built-in ClusterRole grants, and for each subject of a built-in
 * binding.
 */
export async function permissionsOf(session: Session): Promise<Set<string>> {
  const builtIn = <T>(resource: string) =>
    session.list<T>(
      `/apis/rbac.authorization.k8s.io/v1/${resource}?labelSelector=kubernetes.io/bootstrapping`,
    );
  const lines = new Set<string>();

  for (const { metadata, rules, aggregationRule } of await builtIn<ClusterRole>('clusterroles'))
    for (const { verbs, resources, nonResourceURLs } of aggregationRule ? [] : (rules ?? []))
      for (const target of resources ?? nonResourceURLs ?? [])
        for (const verb of verbs) lines.add(`${metadata.name} may ${verb} ${target}`);

  for (const { roleRef, subjects } of await builtIn<ClusterRoleBinding>('clusterrolebindings'))
    for (const { name } of subjects ?? []) lines.add(`${name} has the role ${roleRef.name}`);
  return lines;
}
