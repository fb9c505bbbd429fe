import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { isGeneratedNodeName } from '../core/node-names.ts';
import { MEMBER_KINDS, type MemberKind } from '../core/plan.ts';
import type { ShownMember } from '../running-lab.ts';
import type { MemberState } from '../drivers/driver.ts';
import { memberStateOf } from '../drivers/docker/containers.ts';
import { docker, inspectContainers } from '../drivers/docker/engine.ts';
import { COMPOSE_LABELS, LABELS } from '../drivers/docker/objects.ts';
import { isTransient } from '../drivers/docker/replace-node.ts';
import { commandsIn } from '../drivers/docker/shared-container.ts';

export interface Container {
  readonly id: string;
  readonly member: string;
  readonly state: MemberState;
  readonly kind: MemberKind;
  readonly pid: number;
  readonly networks: readonly string[];
  /**
   * The container's IP address and gateway in its first network. Both are empty while the container is not
   * running.
   */
  readonly address: string;
  readonly gateway: string;
  /** The arguments of `kubelab`. */
  readonly command: readonly string[];
  readonly restarts: number;
  readonly exitCode: number;
  /** Members that run as pods of this node. */
  readonly hosted: readonly string[];
  /** True if several members share the container, which then appears in the list once per member. */
  readonly isShared?: boolean;
}

export interface OwnContainer {
  readonly lab: string;
  /** The lab's folder on the host. A Compose lab has none. */
  readonly folder?: string | undefined;
  /** The folder of `docker-compose.yml` on the host. Only a Compose lab has one. */
  readonly composeFolder?: string | undefined;
  /** The id of the image that all members run from. */
  readonly image: string;
  /** The `--filter` arguments that select this lab's containers. */
  readonly filter: readonly string[];
  /** The label that holds the member's name. */
  readonly memberLabel: string;
}

export function shownMember({ member, kind }: Container): ShownMember {
  return { name: member, kind, index: Number(/\d+$/.exec(member)?.[0] ?? 1) };
}

/**
 * A node may have any name, like the user's own services in a Compose project, so only its command identifies
 * it.
 */
export function kindOf(member: string, command: readonly string[] = []): MemberKind | undefined {
  const isNode = command.some((word, at) => word === 'node' && command[at + 1] === `--name=${member}`);
  if (isNode || isGeneratedNodeName(member)) return 'node';
  return MEMBER_KINDS.find((kind) => member.replace(/\d+$/, '') === `${kind}-`);
}

/**
 * Finds the lab that this container belongs to. The container's id is read from `/proc/self/mountinfo`, where
 * it appears in the paths of mounted files.
 */
export async function findOwnLab(): Promise<OwnContainer> {
  const mounts = await readFile('/proc/self/mountinfo', 'utf8');
  const id = /[/-]containers\/([0-9a-f]{64})\//.exec(mounts)?.[1];
  if (id === undefined) throw new Error('this process is not running in a container of the lab');
  const format = '[{{json .Config.Labels}},{{json .Image}}]';
  const text = await docker('inspect', '--type', 'container', '--format', format, id);
  const [labels, image] = JSON.parse(text) as [Readonly<Record<string, string>>, string];
  const labId = labels[LABELS.id];
  if (labId !== undefined)
    return {
      lab: basename(labels[LABELS.folder] ?? ''),
      folder: labels[LABELS.folder],
      image,
      // Filter by name too, because a lab that was restored from a backup has the same CA certificate as the
      // original, and therefore the same id.
      filter: [LABELS.id, LABELS.lab].flatMap((name) => ['--filter', `label=${name}=${labels[name]}`]),
      memberLabel: LABELS.member,
    };
  const project = labels[COMPOSE_LABELS.project];
  if (project === undefined) throw new Error('this container does not belong to a lab');
  const filter = ['--filter', `label=${COMPOSE_LABELS.project}=${project}`];
  return {
    lab: project,
    composeFolder: labels[COMPOSE_LABELS.folder],
    image,
    filter,
    memberLabel: COMPOSE_LABELS.service,
  };
}

type Inspected = [
  id: string,
  state: { Status: string; Pid: number; ExitCode: number },
  labels: Record<string, string>,
  networks: Record<string, { IPAddress?: string; Gateway?: string }> | null,
  command: string[] | null,
  restarts: number,
  name?: string,
];

export async function listContainers({ filter, memberLabel }: OwnContainer): Promise<Container[]> {
  const ids = (await docker('ps', '--all', '--quiet', ...filter)).split('\n').filter(Boolean);
  const fields = [
    'Id',
    'State',
    'Config.Labels',
    'NetworkSettings.Networks',
    'Config.Cmd',
    'RestartCount',
    'Name',
  ];
  const format = `[${fields.map((field) => `{{json .${field}}}`).join(',')}]`;
  return (await inspectContainers(ids, format))
    .map((line) => JSON.parse(line) as Inspected)
    .filter(([, , , , , , name = '']) => !isTransient(name))
    .map(([id, state, labels, networks, command, restarts]) => {
      const own = Object.entries(networks ?? {}).filter(([name]) => name !== labels[LABELS.otherNetwork]);
      return {
        id,
        member: labels[memberLabel] ?? '',
        state: memberStateOf(state.Status),
        pid: state.Pid,
        networks: own.map(([name]) => name),
        address: own[0]?.[1].IPAddress ?? '',
        gateway: own[0]?.[1].Gateway ?? '',
        command: command ?? [],
        restarts,
        exitCode: state.ExitCode,
        hosted: (labels[LABELS.hosted] ?? '').split(',').filter(Boolean),
      };
    })
    .flatMap(eachMember)
    .flatMap((container) => {
      const kind = kindOf(container.member, container.command);
      return kind === undefined ? [] : [{ ...container, kind }];
    });
}

function eachMember(container: Omit<Container, 'kind'>): Omit<Container, 'kind'>[] {
  const commands = commandsIn(container.command);
  if (commands === undefined) return [container];
  return Object.entries(commands).map(([member, command]) => ({
    ...container,
    member,
    command,
    isShared: true,
  }));
}
