/**
 * Finds a lab's running processes through its supervisor or the Docker engine, without starting a command.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '@kubelab/component-base';
import { askSupervisor } from '@kubelab/lab';
import Docker from 'dockerode';
import type { Model } from './model.ts';
import type { Session } from './session.ts';

export interface Member {
  readonly name: string;
  readonly state: 'running' | 'paused' | 'restarting' | 'down';
  readonly pid: number | undefined;
  /** How often the member has exited by itself, for example because it lost its Lease. */
  readonly crashes: number;
  /** The command line of the running process. */
  readonly words: readonly string[];
}

export async function membersOf(session: Session, { driver }: Model['setup']): Promise<Map<string, Member>> {
  const found = await (driver === 'docker' ? containersOf(session) : processesOf(session));
  const wordsOf = (pid: number | undefined) => readIfPresent(`/proc/${pid}/cmdline`)?.split('\0') ?? [];
  return new Map(found.map((member) => [member.name, { ...member, words: wordsOf(member.pid) }]));
}

async function processesOf({ lab }: Session): Promise<Omit<Member, 'words'>[]> {
  const reply = await askSupervisor(join(lab.folder, 'supervisor.sock'), { op: 'status' });
  return (reply?.ok ? reply.processes : []).map(({ name, state, pid, restarts }) => ({
    name,
    state: state === 'waiting' ? 'restarting' : state,
    pid,
    crashes: restarts,
  }));
}

async function containersOf({ lab }: Session): Promise<Omit<Member, 'words'>[]> {
  const docker = new Docker();
  const filters = { label: [`kubelab.lab=${lab.name}`, 'kubelab.member'] };
  const containers = await docker.listContainers({ filters });
  const details = await Promise.all(containers.map(({ Id }) => docker.getContainer(Id).inspect()));
  return details.map(({ Config, State, RestartCount }) => ({
    name: Config.Labels['kubelab.member'] ?? '',
    state: State.Paused ? 'paused' : State.Restarting ? 'restarting' : State.Running ? 'running' : 'down',
    pid: State.Pid,
    crashes: RestartCount,
  }));
}

/** Returns the path under which this machine sees a file of a running node. */
export const onNode = ({ pid }: Member, path: string) => `/proc/${pid}/root${path}`;

/** Returns the path of the test's file in a PersistentVolume of a node. */
export function volumeFile(
  { lab }: Session,
  { driver }: Model['setup'],
  node: Member,
  volume: string,
): string {
  const flag = node.words.find((word) => word.startsWith('--data-dir=')) ?? '';
  const data =
    driver === 'docker' ? onNode(node, flag.replace(/.*=/, '')) : join(lab.folder, 'data', node.name);
  return join(data, 'kubelet/volumes', volume, 'rows');
}

export const readIfPresent = (path: string) => attempt(() => readFileSync(path, 'utf8'));
