import { Resolver } from 'node:dns/promises';
import { readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { IMAGE_TREE } from '@kubelab/api/node-data';
import { expecting, ifMissing, must } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import { hasIpv6, memberCidrIpv6 } from '../../core/ip-family.ts';
import { KUBELET_DIR, type NodeMount } from '../../core/mounts.ts';
import { findMember, type LabPlan, type MemberPlan, machineName, membersOf } from '../../core/plan.ts';
import { nameOf, otherClaims } from '../../folder/claims.ts';
import { requireFreeSubnet } from '../../folder/subnets.ts';
import { removeMadeFolders } from '../../migrations/made-folders.ts';
import { removeCgroup } from '../../processes/cgroups.ts';
import { ensureAll, failingWith, NOT_INSTALLED, run, tryRun } from '../../run.ts';
import { DOCKER_SOCKET, type DriverLab, type MemberStatus } from '../driver.ts';
import { ProcessDriver } from '../process-driver.ts';
import { moveManifestAway, type OnNode, prepareHosts, refuseToCutPod, staticPodLog } from '../static-pods.ts';
import type { NodeAccess } from '../volume-archive.ts';
import { withheldVariables } from './environment.ts';
import { releaseForwarding } from './forwarding.ts';
import { addHostRules, removeHostRules } from './host-firewall.ts';
import { ensureLink, ifNoLink, type LinkEnd } from './links.ts';
import {
  addressCommands,
  guardedRouteCommands,
  namespacesOf,
  networkNames,
  nodeCommands,
  nodeNamespace,
  portCommand,
  uplinkCommands,
} from './network.ts';
import { ownMountsOf, storedFiles } from './node-files.ts';
import { nodeCgroup } from './node-spec.ts';
import { hostedStatus, placeManifest } from './static-pods.ts';

/**
 * Runs nodes in Linux namespaces, each with an engine of its own. The other members are processes of this
 * machine.
 */
export class NetnsDriver extends ProcessDriver {
  async prepare(lab: DriverLab): Promise<void> {
    const { plan } = lab;
    if (plan.joined !== undefined) {
      const { link } = plan.joined;
      for (const node of plan.members)
        await (link === undefined
          ? ensureAll(nodeCommands(plan, node))
          : prepareRemoteNode(plan, node, link));
      return;
    }
    await requireOwnUplink(plan);
    await requireOwnNamespaces(lab);
    for (const cidr of [plan.memberCidr, ...(hasIpv6(plan) ? [memberCidrIpv6(plan)] : [])])
      await requireFreeSubnet(cidr, networkNames(plan).uplink);
    await ensureAll(uplinkCommands(plan));
    await Promise.all(membersOf(plan, 'node').map((node) => ensureAll(nodeCommands(plan, node))));
    await prepareHosts(lab);
    // Existing routes are kept, because the supervisor may have moved them to another node.
    await ensureAll(guardedRouteCommands(plan, membersOf(plan, 'node')[0], 'add'));
    await addHostRules(plan);
  }

  /** Starts the given members. Members that run as static pods are started by writing their manifests. */
  override async start(lab: DriverLab, members: readonly MemberPlan[]): Promise<void> {
    for (const member of members.filter(({ host }) => host !== undefined))
      await placeManifest(lab, member, await this.#onHost(lab, member));
    const processes = members.filter(({ host }) => host === undefined);
    await super.start(lab, processes);
  }

  override async stop(lab: DriverLab, member: MemberPlan): Promise<void> {
    if (member.host === undefined) return super.stop(lab, member);
    await moveManifestAway(lab, member, await this.#onHost(lab, member));
    // Wait for the pod to stop. The kubelet notices the missing manifest at its next sync, and the pod then
    // has its grace period to exit.
    for (let tries = 0; tries < 100 && (await this.#pidOf(lab, member)) !== undefined; tries++)
      await delay(200);
  }

  override async kill(lab: DriverLab, member: MemberPlan): Promise<void> {
    if (member.host === undefined) return super.kill(lab, member);
    await moveManifestAway(lab, member, await this.#onHost(lab, member));
    await this.#signal(lab, member, 'SIGKILL');
  }

  override async stopAll(lab: DriverLab): Promise<void> {
    await super.stopAll(lab);
    // The supervisor does this when it exits, unless it was killed.
    if (lab.plan.joined === undefined) await releaseForwarding(lab.plan);
  }

  override pause(lab: DriverLab, member: MemberPlan): Promise<void> {
    return member.host === undefined ? super.pause(lab, member) : this.#signal(lab, member, 'SIGSTOP');
  }

  override resume(lab: DriverLab, member: MemberPlan): Promise<void> {
    return member.host === undefined ? super.resume(lab, member) : this.#signal(lab, member, 'SIGCONT');
  }

  override async status(lab: DriverLab): Promise<ReadonlyMap<string, MemberStatus>> {
    return new Map([...(await super.status(lab)), ...(await hostedStatus(lab))]);
  }

  override async logCommand(lab: DriverLab, member: MemberPlan, follow: boolean): Promise<readonly string[]> {
    if (member.host === undefined) return super.logCommand(lab, member, follow);
    const node = must(findMember(lab.plan, member.host), 'its node is in the plan');
    const podLogs = join(lab.folder.data(node.name), 'log/pods');
    return staticPodLog(lab.plan, member, follow, {
      podLogs,
      docker: await this.dockerCommand(lab, node, []),
    });
  }

  override async lastLines(lab: DriverLab, member: MemberPlan): Promise<readonly string[]> {
    if (member.host === undefined) return super.lastLines(lab, member);
    // The lines only add detail to another failure, which an error here would hide.
    const text = await tryRun(await this.logCommand(lab, member, false));
    return text?.split('\n').slice(-100) ?? [];
  }

  async #pidOf(lab: DriverLab, { name }: MemberPlan): Promise<number | undefined> {
    return (await hostedStatus(lab)).get(name)?.pid;
  }

  async #signal(lab: DriverLab, member: MemberPlan, signal: NodeJS.Signals): Promise<void> {
    const pid = await this.#pidOf(lab, member);
    if (pid !== undefined) process.kill(pid, signal);
  }

  /**
   * Returns a function that wraps a command to run on this static pod's node, or undefined while that node is
   * down.
   */
  async #onHost(lab: DriverLab, member: MemberPlan): Promise<OnNode | undefined> {
    const node = findMember(lab.plan, member.host ?? '');
    const isUp = node !== undefined && (await super.status(lab)).get(node.name)?.state === 'running';
    if (!isUp) return undefined;
    const way = await this.shellCommand(lab, node, []);
    return (words) => [...way, ...words];
  }

  override async discard(lab: DriverLab, member: MemberPlan): Promise<void> {
    const namespace = nodeNamespace(lab.plan, member);
    await this.kill(lab, member);
    await killRemainingProcesses(namespace);
    removeCgroup(nodeCgroup(lab, member));
    await deleteNamespace(namespace);
    await removeMadeFolders(lab.folder.data(member.name));
    await detachLoopDevices(lab, member);
    await super.discard(lab, member);
  }

  protected override nodeAccess(
    lab: DriverLab,
    node: MemberPlan,
  ): Pick<NodeAccess, 'open' | 'cgroup' | 'hasContainers'> {
    const open = async () => {
      const { pid, startedWith } = (await super.status(lab)).get(node.name) ?? {};
      // DATA-1: after an interrupted `up`, a running node may have mounts that the plan no longer lists.
      const actual = pid === undefined ? [] : ((startedWith?.inputs['mounts'] ?? []) as readonly NodeMount[]);
      const hostMounts = [...(node.node?.mounts ?? []), ...actual].map(({ containerPath }) => containerPath);
      if (pid === undefined) return storedFiles(lab.folder.data(node.name), hostMounts);

      const mountInfo = await ownMountsOf(node.name, () => firstProcess(pid));
      const via = await this.shellCommand(lab, node, []);
      const locate = (rest: string) => ({ root: '', rest });
      return { via, hostMounts, mountInfo, imageTree: IMAGE_TREE, locate };
    };
    return { hasContainers: true, cgroup: nodeCgroup(lab, node), open };
  }

  async renewNetwork({ plan }: DriverLab, node: MemberPlan): Promise<void> {
    const namespace = nodeNamespace(plan, node);
    await killRemainingProcesses(namespace);
    // The kernel removes a deleted namespace's devices in the background, so delete the veth first to free
    // its name on the bridge.
    await run(['ip', '-n', namespace, 'link', 'delete', 'eth0']).catch(ifNoLink);
    await deleteNamespace(namespace);
    await ensureAll(nodeCommands(plan, node));
  }

  /** Removes the node's port from the lab's bridge, like pulling its cable. */
  override async cut(lab: DriverLab, member: MemberPlan): Promise<void> {
    if (member.host !== undefined) refuseToCutPod(member.name, member.host);
    if (member.kind !== 'node') return super.cut(lab, member);
    if (lab.plan.joined?.link === undefined) await run(portCommand(lab.plan, member, false));
    else await run(['ip', '-n', nodeNamespace(lab.plan, member), 'link', 'set', 'eth0', 'down']);
    await writeFile(lab.folder.cutFile(member.name), '');
  }

  override async reconnect(lab: DriverLab, member: MemberPlan): Promise<void> {
    if (member.kind !== 'node') return super.reconnect(lab, member);
    const link = lab.plan.joined?.link;
    // For a remote node, set up the link to the lab again, because the interface lost its routes when it went
    // down.
    if (link === undefined) await run(portCommand(lab.plan, member, true));
    else await prepareRemoteNode(lab.plan, member, link);
    await rm(lab.folder.cutFile(member.name), { force: true });
  }

  async dockerCommand(
    lab: DriverLab,
    node: MemberPlan,
    args: readonly string[],
    { socket = DOCKER_SOCKET }: { readonly socket?: string } = {},
  ): Promise<readonly string[]> {
    const pid = (await super.status(lab)).get(node.name)?.pid;
    if (pid === undefined) throw new Error(`${node.name} is not running`);
    // Reach the node's Docker socket through /proc/<pid>/root. The path must use /run, because the /var/run
    // symlink would lead to the host's engine.
    return ['docker', '-H', `unix:///proc/${await firstProcess(pid)}/root${socket}`, ...args];
  }

  override async shellCommand(
    lab: DriverLab,
    node: MemberPlan,
    args: readonly string[],
  ): Promise<readonly string[]> {
    if (node.kind !== 'node') return super.shellCommand(lab, node, args);
    const pid = (await this.status(lab)).get(node.name)?.pid;
    if (pid === undefined) throw new Error(`${node.name} is not running`);
    const namespaces = ['--mount', '--uts', '--ipc', '--net', '--pid'];
    // The node does not have the user's folder for temporary files. Variables are removed by name, because
    // `env -i` would need the values of the others as arguments, which all users can read.
    const unset = ['TMPDIR', ...withheldVariables()].flatMap((name) => ['-u', name]);
    const withDefaults = ['sh', '-c', 'umask 022 && exec "$@"', 'sh', 'env', ...unset];
    return [...withDefaults, 'nsenter', '--target', await firstProcess(pid), ...namespaces, '--', ...args];
  }

  async resolves(
    { plan }: DriverLab,
    node: MemberPlan,
    name: string,
    onError?: (error: unknown) => void,
  ): Promise<boolean> {
    const resolver = new Resolver({ timeout: 500, tries: 1 });
    resolver.setServers([node.address ?? '']);
    try {
      const found = plan.ipFamily === 'ipv6' ? resolver.resolve6(name) : resolver.resolve4(name);
      return (await found).length > 0;
    } catch (error) {
      // A negative answer also shows that the server is up, and may be what the user's Corefile asks for.
      if (/^E(SERVFAIL|NOTFOUND|NODATA|REFUSED)$/.test((error as NodeJS.ErrnoException).code ?? ''))
        return true;
      onError?.(error);
      return false;
    }
  }

  async destroy(lab: DriverLab): Promise<void> {
    const { plan } = lab;
    await this.stopAll(lab);
    // Do not delete network namespaces that belong to another lab. Earlier versions allowed labs with the
    // same name in two home folders.
    if (await isOfOtherLab(plan)) return;
    for (const node of membersOf(plan, 'node')) {
      await killRemainingProcesses(nodeNamespace(plan, node));
      await removeMadeFolders(lab.folder.data(node.name));
      await detachLoopDevices(lab, node);
      removeCgroup(nodeCgroup(lab, node));
    }
    removeCgroup(`kubelab-${machineName(plan)}`);
    if (plan.joined !== undefined) {
      for (const node of plan.members) await deleteNamespace(nodeNamespace(plan, node));
      return;
    }
    // Delete the veth from inside the lab's namespace, because by now another lab may have a host interface
    // with the same name.
    await run(['ip', '-n', networkNames(plan).switch, 'link', 'delete', 'host']).catch(ifNoLink);
    for (const namespace of namespacesOf(plan)) await deleteNamespace(namespace);
    await removeHostRules(plan);
  }
}

/**
 * Throws if another lab has already created the host interface for this lab's subnet. That can happen if labs
 * in different home folders start at the same time, because they do not see each other's plans.
 */
async function requireOwnUplink(plan: LabPlan): Promise<void> {
  const names = networkNames(plan);
  if ((await run(['ip', 'link', 'show', names.uplink]).catch(ifNoLink)) === undefined) return;
  if ((await run(['ip', '-n', names.switch, 'link', 'show', 'host']).catch(ifNoLink)) !== undefined) return;
  throw new Error(
    `another lab has just taken ${plan.memberCidr}: run "kubelab down --name ${plan.name}" and "kubelab up" to get another network`,
  );
}

/**
 * Reports whether the network namespaces named after this lab actually belong to another lab with the same
 * name. That is the case if their bridge is not connected to this lab's interface on the host.
 */
async function isOfOtherLab(plan: LabPlan): Promise<boolean> {
  if (plan.joined !== undefined) return false;
  const names = networkNames(plan);
  const [inside, onHost] = await Promise.all([
    linkOf(['ip', '-n', names.switch], 'host'),
    linkOf(['ip'], names.uplink),
  ]);
  // An interrupted start may not have created the veth yet.
  if (inside === undefined) return false;
  return inside.link_index !== onHost?.ifindex || onHost?.link_index !== inside.ifindex;
}

interface Link {
  readonly ifindex: number;
  /** The interface index of the veth's peer. */
  readonly link_index?: number;
}

async function linkOf(ip: readonly string[], name: string): Promise<Link | undefined> {
  const shown = await run([...ip, '-j', 'link', 'show', name]).catch(ifNoLink);
  return shown === undefined ? undefined : (JSON.parse(shown) as Link[])[0];
}

/**
 * Checks whether the network namespaces belong to another lab with the same name. Earlier versions of kubelab
 * allowed such labs in different home folders.
 *
 * Throws if the other lab is running. If it is stopped, deletes the namespaces; that lab recreates them when
 * it starts.
 */
async function requireOwnNamespaces({ folder, plan }: DriverLab): Promise<void> {
  if (!(await isOfOtherLab(plan))) return;
  for (const namespace of namespacesOf(plan)) {
    if (((await run(['ip', 'netns', 'pids', namespace]).catch(ifNoLink)) ?? '').trim() === '') continue;
    const name = machineName(plan);
    const owner = (await otherClaims(folder.path)).find((claim) => nameOf(claim) === name)?.folder;
    const home = owner === undefined ? 'its KUBELAB_HOME' : `KUBELAB_HOME=${dirname(owner)}`;
    throw new Error(
      `another lab "${name}" is running and uses the same network namespaces: first run "kubelab stop --name ${plan.name}" with ${home}`,
    );
  }
  for (const namespace of namespacesOf(plan)) await deleteNamespace(namespace);
}

/** Prepares a node that joins a lab on another machine. */
async function prepareRemoteNode(plan: LabPlan, node: MemberPlan, link: LinkEnd): Promise<void> {
  const namespace = nodeNamespace(plan, node);
  await ensureAll([['ip', 'netns', 'add', namespace]]);
  await ensureLink(link, namespace, 'eth0');
  await ensureAll(addressCommands(plan, node));
}

/** Detaches the loop devices of a node's block volumes, which would otherwise outlive the node. */
async function detachLoopDevices(lab: DriverLab, node: MemberPlan): Promise<void> {
  const data = lab.folder.data(node.name);
  const own = ((await readdir(join(data, 'files')).catch(ifMissing)) ?? []).map((name) =>
    join(data, 'files', name),
  );
  const list = ['losetup', '--list', '--noheadings', '--output', 'NAME,BACK-INO,BACK-FILE'];
  // Block volumes need the losetup of util-linux, so there are none without it.
  const listed = await run(list).catch(failingWith(NOT_INSTALLED, /BusyBox/));
  for (const [, device = '', inode, file = ''] of listed?.matchAll(/^(\S+) +(\d+) +(.+?) *$/gm) ?? []) {
    // After the node has exited, the kernel reports the backing file's path relative to the folder that was
    // mounted. So look for the file in each folder that the node mounted.
    const folders = [data, join(data, 'kubelet'), join(data, 'plugins'), ...own];
    const paths = folders.map((folder) => join(folder, file.replace(`${KUBELET_DIR}/`, '')));
    const found = await Promise.all(
      paths.map((path) =>
        stat(path, { bigint: true }).catch(expecting('ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG')),
      ),
    );
    if (file.startsWith(`${data}/`) || found.some((each) => String(each?.ino) === inode))
      await run(['losetup', '--detach', device]).catch(failingWith(/No such (device|file)/));
  }
}

async function deleteNamespace(name: string): Promise<void> {
  await run(['ip', 'netns', 'delete', name]).catch((error: unknown) => {
    if (pathExists(`/run/netns/${name}`)) throw error;
  });
}

/** Kills processes that still use the namespace although their node is gone. Normally there are none. */
async function killRemainingProcesses(namespace: string): Promise<void> {
  const pids = await run(['ip', 'netns', 'pids', namespace]).catch(ifNoLink);
  for (const pid of pids?.split('\n').filter(Boolean) ?? []) {
    try {
      process.kill(Number(pid), 'SIGKILL');
    } catch (error) {
      expecting('ESRCH')(error);
    }
  }
}

/**
 * Returns the host pid of the node's PID 1, which is the child of the `unshare` process that the supervisor
 * started.
 */
async function firstProcess(unsharePid: number): Promise<string> {
  const children =
    (await readFile(`/proc/${unsharePid}/task/${unsharePid}/children`, 'utf8').catch(
      expecting('ENOENT', 'ESRCH'),
    )) ?? '';
  const [pid = ''] = children.trim().split(' ');
  if (pid === '') throw new Error('the node has just exited');
  return pid;
}
