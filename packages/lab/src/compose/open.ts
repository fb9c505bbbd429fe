import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { overlayOf } from '../core/compose-command.ts';
import type { LabPlan } from '../core/plan.ts';
import type { PortMapping } from '../core/publishing.ts';
import { IP_FAMILIES } from '../core/up-settings.ts';
import { docker, inspectContainers } from '../drivers/docker/engine.ts';
import { networkMtu } from '../drivers/docker/network.ts';
import { COMPOSE_LABELS } from '../drivers/docker/objects.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { LabFolder } from '../folder/folder.ts';
import { findOwnLab } from '../in-container/list.ts';
import { ComposeDriver } from './driver.ts';
import { COMPOSE_LAB, composePlan, EXTRA_NODES } from './plan.ts';
import { mountedProject } from './tool.ts';

const IS_SERVICE = `label=${COMPOSE_LABELS.oneOff}=False`;
const REUSE_MS = 500;

/**
 * This process reuses its last search, because a command opens its lab twice, and a search runs `docker` up
 * to three times.
 */
let found: { readonly path: string; readonly plan: LabPlan | undefined; readonly atMs: number } | undefined;

/** The fields of `docker inspect` that are used here. */
export interface ServiceContainer {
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

/**
 * Opens the lab of the `docker-compose.yml` in the current folder or a parent folder. Returns undefined if
 * there is no such lab or its containers do not exist.
 */
export async function composeLab(): Promise<OpenLab | undefined> {
  const mounted = mountedProject();
  const folder = findFolder(mounted ?? process.cwd());
  if (folder === undefined) return undefined;

  if (found?.path !== folder.path || performance.now() - found.atMs > REUSE_MS) {
    const containers =
      mounted === undefined ? containersFrom(dirname(folder.path)) : containersOfOwnProject();
    found = {
      path: folder.path,
      plan: await withMtu(planOfContainers(await containers)),
      atMs: performance.now(),
    };
  }

  const { plan } = found;
  return plan && { folder, plan, state: { version: 1, plan, down: [] }, driver: new ComposeDriver() };
}

async function withMtu(plan: LabPlan | undefined): Promise<LabPlan | undefined> {
  if (plan?.compose?.files?.some((file) => overlayOf(file) === 'mtu') !== true) return plan;
  return { ...plan, compose: { ...plan.compose, mtu: await networkMtu(plan.compose.network) } };
}

/** The Compose lab has its own image cache, because Docker would create a missing `KUBELAB_HOME` as root. */
class ComposeFolder extends LabFolder {
  override get imageCache(): string {
    return join(this.path, 'image-cache');
  }
}

function findFolder(from: string): LabFolder | undefined {
  const folder = new ComposeFolder(COMPOSE_LAB, from);
  const isLab = [join(folder.path, 'pki'), folder.kubeconfig].some(existsSync);
  if (isLab && existsSync(join(from, 'docker-compose.yml'))) return folder;
  return dirname(from) === from ? undefined : findFolder(dirname(from));
}

/**
 * Lists the containers of all Compose projects that were started from this folder, including through
 * symlinks.
 */
async function containersFrom(project: string): Promise<ServiceContainer[]> {
  const format = `{{.ID}} {{.Label "${COMPOSE_LABELS.folder}"}}`;
  const rows = await docker('ps', '--all', '--filter', IS_SERVICE, '--format', format);
  const ids = rows.split('\n').flatMap((row) => {
    const [, id = '', path = ''] = /^(\S+) (.+)$/.exec(row) ?? [];
    return existsSync(path) && realpathSync(path) === project ? [id] : [];
  });
  return inspect(ids);
}

/** Lists the containers of the Compose project that this process runs in. */
export async function containersOfOwnProject(): Promise<ServiceContainer[]> {
  const { filter } = await findOwnLab();
  const ids = await docker('ps', '--all', '--quiet', ...filter, '--filter', IS_SERVICE);
  return inspect(ids.split('\n').filter(Boolean));
}

async function inspect(ids: readonly string[]): Promise<ServiceContainer[]> {
  return (await inspectContainers(ids, '{{json .}}')).map((line) => JSON.parse(line) as ServiceContainer);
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
 * Derives the lab's plan from the containers that Compose has created. Ports and overlays are read from the
 * containers, because they depend on variables and flags that were passed only to Compose. If there are
 * several Compose projects, a running one is preferred, and then the newest. The function has no side
 * effects.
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
