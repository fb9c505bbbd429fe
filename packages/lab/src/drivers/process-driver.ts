import { cp, mkdir, open, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { HOST_PATH_RECORDS, MANIFESTS } from '@kubelab/api/node-data';
import { ifMissing, UsageError } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { hostedBy, possibleManifests } from '../core/control-plane-pods.ts';
import { lastError } from '../core/last-error.ts';
import type { MemberPaths } from '../core/member-command.ts';
import { type MemberPlan, membersOf } from '../core/plan.ts';
import { isPart, isUpstream, onlyOwnPart } from '../core/upstream.ts';
import { takeBriefLock } from '../folder/locks.ts';
import { endLeftovers, hasRecordedProcess } from '../processes/leftovers.ts';
import type { KeptProcess, KeptState } from '../processes/process-manager.ts';
import { spawnRecorded } from '../processes/spawn.ts';
import type { NodeAccess, Place } from './volume-archive.ts';
import { kubelabCommand } from '../self.ts';
import { bundleMembers, markEdited } from './bundle-members.ts';
import type { Driver, DriverLab, MemberState, MemberStatus } from './driver.ts';
import { type DebugRequest, setDebugRequest } from './edited-code.ts';
import { askSupervisor, type SupervisorRequest } from './supervisor-protocol.ts';

/**
 * The timeout is long to allow for busy machines. If the supervisor fails, it exits, and that is noticed
 * immediately.
 */
const SUPERVISOR_START_MS = 60_000;
const SUPERVISOR_RECORD = 'members/supervisor.json';
const LAST_BYTES = 32 << 10;

const STATES: Readonly<Record<KeptState, MemberState>> = {
  running: 'running',
  paused: 'paused',
  waiting: 'restarting',
  down: 'down',
};

/**
 * The base class of the `netns` and `hollow` drivers, whose members are child processes of the lab's
 * supervisor.
 */
export abstract class ProcessDriver implements Driver {
  abstract prepare(lab: DriverLab, tell: (line: string) => void): Promise<void>;
  abstract dockerCommand(
    lab: DriverLab,
    node: MemberPlan,
    args: readonly string[],
  ): Promise<readonly string[]>;
  abstract resolves(
    lab: DriverLab,
    node: MemberPlan,
    name: string,
    onError?: (error: unknown) => void,
  ): Promise<boolean>;
  abstract destroy(lab: DriverLab, options: { readonly images: boolean }): Promise<void>;

  async start(lab: DriverLab, members: readonly MemberPlan[]): Promise<void> {
    await bundleMembers();
    await ensureSupervisor(lab);
    // Members that share a process are sent in a single request, because there may be hundreds of them.
    for (const group of Map.groupBy(members, ({ name, process }) => process ?? name).values()) {
      const [member = '', ...others] = group.map(({ name }) => name);
      await ask(lab, { op: 'start', member, others });
    }
  }

  stop(lab: DriverLab, { name }: MemberPlan): Promise<void> {
    return ask(lab, { op: 'stop', member: name });
  }
  async updateCode(_lab: DriverLab, _members: readonly MemberPlan[], debug?: DebugRequest): Promise<void> {
    await (process.env['KUBELAB_SOURCES'] === undefined ? bundleMembers() : markEdited());
    await setDebugRequest(debug);
  }
  async restart(lab: DriverLab, members: readonly MemberPlan[]): Promise<void> {
    await Promise.all(members.map((member) => this.stop(lab, member)));
    await this.start(lab, members);
  }
  kill(lab: DriverLab, { name }: MemberPlan): Promise<void> {
    return ask(lab, { op: 'kill', member: name });
  }
  async discard(lab: DriverLab, member: MemberPlan): Promise<void> {
    // Skip the kill if no supervisor is running, which can happen when the lab is down.
    if (await awaitSupervisor(lab)) await this.kill(lab, member);
    const { folder } = lab;
    const log = folder.log(member.name);
    for (const path of [folder.data(member.name), folder.config(member.name), log, `${log}.1`])
      await removeTree(path);
  }
  pause(lab: DriverLab, { name }: MemberPlan): Promise<void> {
    return ask(lab, { op: 'pause', member: name });
  }
  resume(lab: DriverLab, { name }: MemberPlan): Promise<void> {
    return ask(lab, { op: 'resume', member: name });
  }

  /**
   * Simulates a network partition. Local processes share the host's network, so a marker file tells the
   * member to close its connections and open no new ones. The member also checks for the file at startup, so
   * it stays cut off after a restart.
   */
  async cut(lab: DriverLab, member: MemberPlan): Promise<void> {
    if (isPart(member.kind) && isUpstream(lab.plan, member.kind))
      throw new UsageError(
        onlyOwnPart(lab.plan, member.kind, 'programs can be cut off'),
        `use "kubelab pause ${member.name}" to make it unresponsive`,
      );
    await writeFile(lab.folder.cutFile(member.name), '');
    await this.#readCutFile(lab, member);
  }

  async reconnect(lab: DriverLab, member: MemberPlan): Promise<void> {
    await rm(lab.folder.cutFile(member.name), { force: true });
    if (isUpstream(lab.plan, member.kind)) return;
    await this.#readCutFile(lab, member);
  }

  async #readCutFile(lab: DriverLab, { name }: MemberPlan): Promise<void> {
    const pid = (await this.status(lab)).get(name)?.pid;
    // The signal goes to the whole process group, because a hollow node consists of several processes.
    if (pid !== undefined) process.kill(-pid, 'SIGUSR2');
  }

  async status(lab: DriverLab): Promise<ReadonlyMap<string, MemberStatus>> {
    const reply = await askSupervisor(lab.folder.socket, { op: 'status' });
    const { processes, version = '' } = reply?.ok === true ? reply : { processes: [] };
    return new Map(
      processes.map((process: KeptProcess) => [
        process.name,
        {
          state: STATES[process.state],
          pid: process.pid,
          restarts: process.restarts,
          isCrashing: process.isCrashing,
          version,
          startedWith: process.startedWith,
          isCut: pathExists(lab.folder.cutFile(process.name)),
        },
      ]),
    );
  }

  async stopAll(lab: DriverLab): Promise<void> {
    await awaitSupervisor(lab);
    const reply = await askSupervisor(lab.folder.socket, { op: 'shutdown' });
    if (reply === undefined) return endLeftovers(lab.folder.path);
    while (await isSupervised(lab)) await delay(20);
  }

  /**
   * Kills members that were left behind by a dead supervisor. They still hold their ports, and nothing would
   * restart them.
   */
  async clearLeftovers(lab: DriverLab): Promise<void> {
    if (!(await awaitSupervisor(lab))) await endLeftovers(lab.folder.path);
  }

  logCommand(lab: DriverLab, { name }: MemberPlan, follow: boolean): Promise<readonly string[]> {
    const log = lab.folder.log(name);
    const rotated = pathExists(`${log}.1`) ? [`${log}.1`] : [];
    return Promise.resolve(follow ? ['tail', '-n', '100', '-F', log] : ['cat', ...rotated, log]);
  }

  /**
   * Returns a command line that runs kubelab on the node. It uses the host's own kubelab, because the node
   * can see the host's files.
   */
  kubelabOnNode(lab: DriverLab, node: MemberPlan, words: readonly string[]): Promise<readonly string[]> {
    const { command, args } = kubelabCommand(words);
    return this.shellCommand(lab, node, [command, ...args]);
  }

  /**
   * Runs the command on the host, in the member's data folder. The `netns` driver handles its nodes
   * differently.
   */
  shellCommand(lab: DriverLab, { name }: MemberPlan, args: readonly string[]): Promise<readonly string[]> {
    return Promise.resolve(['sh', '-c', 'cd "$0" && exec env "$@"', lab.folder.data(name), ...args]);
  }

  async lastLines(lab: DriverLab, { name }: MemberPlan): Promise<readonly string[]> {
    return lastLinesOf(lab.folder.log(name));
  }

  pathsOf({ folder }: DriverLab, { name }: MemberPlan): MemberPaths {
    return { config: folder.config(name), data: folder.data(name) };
  }

  copyData({ folder }: DriverLab, { name }: MemberPlan, entry: string, target: string): Promise<void> {
    return cp(join(folder.data(name), entry), target, { recursive: true });
  }

  async replaceEtcdData(
    lab: DriverLab,
    member: MemberPlan,
    write: (folder: string) => Promise<void>,
  ): Promise<void> {
    const folder = lab.folder.data(member.name);
    await removeTree(folder);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await write(folder);
  }

  async volumePlaces(lab: DriverLab): Promise<Place[]> {
    // Operating systems other than Linux lack GNU tar and find. A lab there only has hollow nodes, whose pods
    // write no files.
    if (process.platform !== 'linux') return [];
    const { folder, plan } = lab;
    const isEmpty = async (path: string, except: readonly string[] = []) =>
      ((await readdir(path).catch(ifMissing)) ?? []).every((name) => except.includes(name));

    const ofNode = async (member: MemberPlan): Promise<Place> => {
      const kubelet = join(folder.data(member.name), 'kubelet');
      const node = {
        manifests: join(folder.data(member.name), MANIFESTS),
        ownManifests: possibleManifests(hostedBy(plan, member.name).map(({ name }) => name)),
        ...this.nodeAccess(lab, member),
      };
      const empty = await Promise.all([
        isEmpty(join(kubelet, 'volumes')),
        isEmpty(join(kubelet, HOST_PATH_RECORDS)),
        isEmpty(node.manifests, node.ownManifests),
      ]);
      return {
        name: member.name,
        path: join(kubelet, 'volumes'),
        via: [],
        isEmpty: empty.every(Boolean),
        node,
      };
    };
    const shared = folder.data('shared-volumes');
    return [
      ...(await Promise.all(membersOf(plan, 'node').map(ofNode))),
      { name: 'shared', path: shared, via: [], isEmpty: await isEmpty(shared) },
    ];
  }

  /** A hollow node's files are in its data folder. */
  protected nodeAccess(
    { folder }: DriverLab,
    { name }: MemberPlan,
  ): Pick<NodeAccess, 'open' | 'cgroup' | 'hasContainers'> {
    const locate = (rest: string) => ({ root: folder.data(name), rest });
    return {
      hasContainers: false,
      open: () => Promise.resolve({ via: [], hostMounts: [], mountInfo: '', locate }),
    };
  }

  async hold(lab: DriverLab, members: readonly MemberPlan[]): Promise<() => Promise<void>> {
    await Promise.all(members.map((member) => this.kill(lab, member)));
    return () => this.start(lab, members);
  }
}

async function isSupervised({ folder }: DriverLab): Promise<boolean> {
  return (await askSupervisor(folder.socket, { op: 'status' })) !== undefined;
}

/**
 * Reports whether the lab has a supervisor. One that an interrupted command has started may not listen yet,
 * so this waits for it. If it never does, it is killed, because nothing could stop it later.
 */
async function awaitSupervisor(lab: DriverLab): Promise<boolean> {
  const { path } = lab.folder;
  for (
    const untilMs = performance.now() + SUPERVISOR_START_MS;
    performance.now() < untilMs;
    await delay(20)
  ) {
    if (await isSupervised(lab)) return true;
    if (!(await hasRecordedProcess(path, SUPERVISOR_RECORD))) return false;
  }
  await endLeftovers(path, undefined, SUPERVISOR_RECORD);
  return false;
}

async function ask(lab: DriverLab, request: SupervisorRequest): Promise<void> {
  const reply = await askSupervisor(lab.folder.socket, request);
  if (reply === undefined) {
    throw new Error(
      `the supervisor of lab "${lab.plan.name}" is not running: run "kubelab start --name ${lab.plan.name}" to start it`,
    );
  }
  if (!reply.ok) throw new Error(reply.error);
}

/** Starts the lab's supervisor, detached from this terminal, unless it already runs. */
async function ensureSupervisor({ folder, plan }: DriverLab): Promise<void> {
  const isReady = async () => (await askSupervisor(folder.socket, { op: 'status' }))?.ok === true;
  if (await isReady()) return;
  // A second supervisor would kill the members of the first.
  await using _lock = await takeBriefLock(folder.path, 'starting-supervisor');
  if (await awaitSupervisor({ folder, plan })) return;
  // The user may have deleted the logs to free space.
  await mkdir(join(folder.path, 'logs'), { recursive: true, mode: 0o700 });
  const sizedAs = plan.light === true ? 'light-supervisor' : 'supervisor';
  const command = kubelabCommand(['supervisor', `--name=${plan.name}`], sizedAs);
  const child = await spawnRecorded('supervisor', command, folder, SUPERVISOR_RECORD);
  const untilMs = performance.now() + SUPERVISOR_START_MS;
  while (performance.now() < untilMs && child.exitCode === null) {
    await delay(20);
    if (await isReady()) return;
  }
  const reason = lastError(await lastLinesOf(folder.log('supervisor')));
  throw new Error(`the lab's supervisor did not start: ${reason} (see ${folder.log('supervisor')})`);
}

async function lastLinesOf(path: string): Promise<string[]> {
  await using file = await open(path).catch(ifMissing);
  if (file === undefined) return [];
  const { size } = await file.stat();
  const buffer = Buffer.alloc(Math.min(size, LAST_BYTES));
  await file.read(buffer, 0, buffer.length, size - buffer.length);
  const lines = buffer.toString('utf8').split('\n');
  return size > LAST_BYTES ? lines.slice(1) : lines;
}
