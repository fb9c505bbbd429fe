/** Finds the container of each member of a lab, and reads its state from the engine. */
import { attempt } from '@kubelab/component-base/errors';
import { type LabPlan, machineName } from '../../core/plan.ts';
import type { StartedWith } from '../../core/restarts.ts';
import { RECOVERED_MS } from '../../processes/process-manager.ts';
import type { MemberStatus } from '../driver.ts';
import { docker, inspectContainers } from './engine.ts';
import { COMPOSE_LABELS, LABELS } from './objects.ts';
import { isTransient } from './replace-node.ts';

export interface Container extends MemberStatus {
  readonly id: string;
  readonly member: string;
  /** A hash of the arguments that the container was created with. */
  readonly spec: string;
  readonly command: readonly string[];
  readonly exitCode: number;
  /** The container's IP address and gateway in the lab's network. Both are empty unless it is running. */
  readonly address: string;
  readonly gateway: string;
}

const FIELDS = [
  'Id',
  'Name',
  'State',
  'RestartCount',
  'Config.Labels',
  'Config.Cmd',
  'NetworkSettings.Networks',
];
const FORMAT = `[${FIELDS.map((field) => `{{json .${field}}}`).join(',')}]`;

type Inspected = [
  id: string,
  name: string,
  state: { Status: string; Pid: number; ExitCode: number; StartedAt: string },
  restarts: number,
  labels: Record<string, string>,
  command: string[] | null,
  networks: Record<string, { IPAddress?: string; Gateway?: string }> | null,
];

/** Lists the names of a lab's containers, including those of a replacement that is under way. */
export async function containerNames(plan: LabPlan): Promise<string[]> {
  if (plan.compose !== undefined) return Object.values(plan.compose.containers);

  const filter = `--filter=label=${LABELS.lab}=${machineName(plan)}`;
  return (await docker('ps', '--all', '--format={{.Names}}', filter)).split('\n').filter(Boolean);
}

/** Returns the containers by member name. A container that several members share appears once for each. */
export async function containersOf(plan: LabPlan): Promise<Map<string, Container>> {
  const names = (await containerNames(plan)).filter((name) => !isTransient(name));
  const lines = await inspectContainers(names, FORMAT);
  const containers = lines.flatMap((line) => membersIn(plan, JSON.parse(line) as Inspected));
  return new Map(containers.map((container) => [container.member, container]));
}

function membersIn(plan: LabPlan, inspected: Inspected): Container[] {
  const [id, name, { Status, Pid, ExitCode, StartedAt }, restarts, labels, command, networks] = inspected;
  const state = Status === 'running' || Status === 'paused' || Status === 'restarting' ? Status : 'down';
  const isNew = state === 'running' && Date.now() - Date.parse(StartedAt) < RECOVERED_MS;
  const network = Object.entries(networks ?? {}).find(([each]) => each !== labels[LABELS.otherNetwork])?.[1];
  const settings = attempt(() => JSON.parse(labels[LABELS.startedWith] ?? '') as Record<string, StartedWith>);

  const unit = labels[plan.compose === undefined ? LABELS.member : COMPOSE_LABELS.service] ?? '';
  const sharing = plan.members.filter(({ process }) => process === unit).map((each) => each.name);
  return (sharing.length === 0 ? [unit] : sharing).map((member) => ({
    id,
    member,
    spec: labels[LABELS.spec] ?? '',
    command: command ?? [],
    exitCode: ExitCode,
    address: network?.IPAddress ?? '',
    gateway: network?.Gateway ?? '',
    state,
    pid: Pid === 0 ? undefined : Pid,
    container: name.replace(/^\//, ''),
    restarts,
    isCrashing: restarts > 1 && (state === 'restarting' || isNew),
    // A stopped container is replaced when it starts, unless it belongs to Compose.
    version: state === 'down' && plan.compose === undefined ? undefined : (labels[LABELS.version] ?? ''),
    startedWith: settings?.[member],
  }));
}
