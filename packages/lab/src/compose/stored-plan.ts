/**
 * Stores the plan of a Compose lab. It records what Compose has created, because the ports and the files
 * depend on variables and flags that were passed only to Compose.
 *
 * `init` stores the plan. It is stored again if the project has other containers by the time it is read:
 * 0.8.0 and earlier stored none, Compose 1.29 creates the containers after `init` has exited, and `--no-deps`
 * skips `init`.
 */
import { hash } from 'node:crypto';
import { harmless } from '@kubelab/component-base/errors';
import { overlayOf } from '../core/compose-command.ts';
import type { LabPlan } from '../core/plan.ts';
import type { PortMapping } from '../core/publishing.ts';
import { IP_FAMILIES } from '../core/up-settings.ts';
import { docker, inspectContainers } from '../drivers/docker/engine.ts';
import { networkMtu } from '../drivers/docker/network.ts';
import { COMPOSE_LABELS } from '../drivers/docker/objects.ts';
import { readSharedPlan, sharePlan } from '../folder/shared-state.ts';
import { KUBELAB_VERSION } from '../version.ts';
import { composePlan, EXTRA_NODES } from './plan.ts';

interface ListedService {
  readonly id: string;
  readonly name: string;
  readonly projectFolder: string;
}

/** The fields of `docker inspect` that are used here. */
export interface ServiceContainer {
  readonly Id: string;
  readonly Name: string;
  readonly Created: string;
  readonly State: { readonly Running: boolean };
  readonly Config: {
    readonly Labels: Readonly<Record<string, string>>;
    readonly Cmd: readonly string[] | null;
  };
  readonly HostConfig: {
    readonly NetworkMode: string;
    readonly PortBindings: Readonly<Record<string, readonly { readonly HostPort: string }[] | null>> | null;
  };
}

/** Lists the service containers of the Compose projects that `filter` selects. */
export async function listServices(filter: readonly string[]): Promise<ListedService[]> {
  const format = `--format={{.ID}}\t{{.Names}}\t{{.Label "${COMPOSE_LABELS.folder}"}}`;
  const rows = await docker(
    'ps',
    '--all',
    `--filter=label=${COMPOSE_LABELS.oneOff}=False`,
    ...filter,
    format,
  );
  return rows
    .split('\n')
    .filter(Boolean)
    .map((row) => {
      const [id = '', name = '', projectFolder = ''] = row.split('\t');
      return { id, name, projectFolder };
    });
}

export async function inspectServices(services: readonly ListedService[]): Promise<ServiceContainer[]> {
  const ids = services.map(({ id }) => id);
  return (await inspectContainers(ids, '{{json .}}')).map((line) => JSON.parse(line) as ServiceContainer);
}

/** Returns the plan of the lab that these containers belong to, or undefined if none of them is a member. */
export async function storedPlan(
  images: string,
  services: readonly ListedService[],
): Promise<LabPlan | undefined> {
  const names = services.map(({ id, name }) => `${id} ${name}`).toSorted();
  const stamp = hash('sha256', [KUBELAB_VERSION, ...names].join());
  const stored = await readSharedPlan(images).catch(harmless('an unreadable plan is replaced'));
  if (stored?.compose?.stamp === stamp) return stored;

  const containers = await inspectServices(services);
  const found = planOfContainers(containers);
  if (found?.compose === undefined) return undefined;
  const { files, network } = found.compose;
  const mtu = files?.some((file) => overlayOf(file) === 'mtu') ? await networkMtu(network) : undefined;

  const plan = { ...found, compose: { ...found.compose, mtu, stamp } };
  // The engine lists a new container shortly before it can be inspected. A plan without that container must
  // not be stored under a stamp that includes it.
  if (containers.length === services.length)
    await sharePlan(images, plan).catch(harmless('the lab must also open on a full disk'));
  return plan;
}

export const serviceOf = ({ Config }: ServiceContainer) => Config.Labels[COMPOSE_LABELS.service] ?? '';

/** Returns the TCP ports of the host that these containers publish while they run. Pure. */
export function portMappingsOf(containers: readonly ServiceContainer[]): PortMapping[] {
  return containers
    .flatMap(({ HostConfig }) => Object.entries(HostConfig.PortBindings ?? {}))
    .filter(([port]) => port.endsWith('/tcp'))
    .flatMap(([port, bindings]) =>
      (bindings ?? []).map(({ HostPort }) => ({
        hostPort: Number(HostPort),
        containerPort: Number.parseInt(port, 10),
      })),
    )
    .filter(({ hostPort }) => hostPort > 0);
}

/**
 * Returns the plan that describes these containers. If there are several Compose projects, a running one is
 * preferred, and then the newest. Pure.
 */
export function planOfContainers(all: readonly ServiceContainer[]): LabPlan | undefined {
  const projectOf = ({ Config }: ServiceContainer) => Config.Labels[COMPOSE_LABELS.project] ?? '';
  const largest = composePlan(undefined, 'ipv4', EXTRA_NODES);
  const members = all
    .filter((container) => largest.members.some(({ name }) => name === serviceOf(container)))
    .toSorted(
      (a, b) => Number(b.State.Running) - Number(a.State.Running) || b.Created.localeCompare(a.Created),
    );
  const [first] = members;
  if (first === undefined) return undefined;
  const own = members.filter((container) => projectOf(container) === projectOf(first));
  const words = own.flatMap(({ Config }) => Config.Cmd ?? []);
  const family = IP_FAMILIES.find((each) =>
    words.includes(`--service-cluster-ip-range=${composePlan(undefined, each).serviceCidr}`),
  );
  const plan = composePlan(undefined, family, own.map(serviceOf));
  // Compose recreates `init` when the family or MTU changes. Other containers may have an outdated label.
  const init = all.find((each) => serviceOf(each) === 'init' && projectOf(each) === projectOf(first));
  return {
    ...plan,
    compose: {
      project: projectOf(first),
      network: first.HostConfig.NetworkMode,
      files: (init ?? first).Config.Labels[COMPOSE_LABELS.files]?.split(/(?<=\.ya?ml|\.json),/),
      containers: Object.fromEntries(own.map((each) => [serviceOf(each), each.Name.replace(/^\//, '')])),
    },
    members: plan.members.map((member) => {
      const bindings = own.find((each) => serviceOf(each) === member.name)?.HostConfig.PortBindings;
      const published = Object.entries(member.published).map(([name, port]) => [
        name,
        Number(bindings?.[`${member.ports[name]}/tcp`]?.[0]?.HostPort ?? port),
      ]);
      return { ...member, published: Object.fromEntries(published) as typeof member.published };
    }),
  };
}
