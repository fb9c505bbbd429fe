import { type AddressInfo, createServer } from 'node:net';
import type { Duplex } from 'node:stream';
import { listen, UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { canListen } from '@kubelab/lab/folder';
import {
  describeLab,
  describeMember,
  listNames,
  memberCommand,
  type MemberPlan,
  membersOf,
} from '@kubelab/lab/plan';
import { CHECKOUT, type DebugRequest } from '@kubelab/lab/processes';
import { dialLoopback } from '../cluster/dial-from-node.ts';
import { FailingMembers } from '../cluster/failing.ts';
import { awaitFinisher, startIfInterrupted } from '../cluster/finisher.ts';
import { forwardUntilInterrupted } from '../cluster/forward.ts';
import { awaitMembers, membersClock } from '../cluster/member-health.ts';
import { until } from '../cluster/wait-ready.ts';
import { nameFlag } from '../core/text.ts';
import type { Reporter } from '../reporter.ts';
import { grantRoles, replaceProcesses } from './restart.ts';

const OPEN_MS = 60_000;

interface DebugOptions {
  readonly port: number;
  readonly wait: boolean;
}

/**
 * Runs a member with an inspector until the user interrupts this command. The inspector listens on the
 * member's own loopback interface, which may be in a container, so this process forwards the debugger's
 * connections.
 */
export async function debugMember(
  lab: OpenLab,
  member: MemberPlan,
  options: DebugOptions,
  report: Reporter,
): Promise<void> {
  const { plan, driver } = lab;
  await awaitFinisher(lab.folder, report.info);
  const states = await driver.status(lab);
  const isUp = ({ name, host }: MemberPlan) =>
    !lab.state.down.includes(name) && (states.get(host ?? name)?.state ?? 'down') !== 'down';
  if (CHECKOUT === undefined)
    throw new UsageError('debugging needs the sources', 'run kubelab from a git checkout');
  if (describeMember(plan, member).program !== undefined)
    throw new UsageError(
      `${member.name} runs an upstream program, which a Node.js debugger cannot attach to`,
    );
  if (!isUp(member))
    throw new UsageError(
      `${member.name} is down`,
      `run "kubelab start ${member.name}${nameFlag(plan)}" first`,
    );
  if (!(await canListen(options.port)))
    throw new UsageError(`port ${options.port} on 127.0.0.1 is in use`, 'choose another one with --port');

  // Another replica would do the work, and the breakpoints would never be reached.
  const isReplaceable = ['apiserver', 'scheduler', 'controller-manager'].includes(member.kind);
  const others = membersOf(plan, member.kind).filter(
    (each) =>
      isReplaceable && each.name !== member.name && isUp(each) && describeMember(plan, each).canStopAlone,
  );
  const request = await requestFor(lab, member, options.wait);
  const connections = new Set<Duplex>();
  const dial = async () => {
    const connection = await dialLoopback(lab, member, request.port);
    connections.add(connection);
    return connection;
  };

  using _finisher = await startIfInterrupted(lab.folder, [member, ...others], 'restart');
  try {
    if (others.length > 0)
      report.info(`Stopping ${listNames(others.map(({ name }) => name))} while you debug`);
    for (const other of others) await driver.stop(lab, other);
    await driver.updateCode(lab, [member], request);
    await grantRoles(lab, [member]);
    await replaceProcesses(lab, [member]);
    const failing = new FailingMembers(lab, await driver.status(lab));
    await until(
      'the inspector',
      { lab, failing, waitMs: OPEN_MS, tell: () => undefined },
      async () => void (await dial()).destroy(),
    );
    // If the member restarts from now on, it does so without an inspector.
    await driver.updateCode(lab, [member]);

    await forwardUntilInterrupted(options.port, dial, (port) => {
      report.info(
        `${member.name} ${options.wait ? 'is waiting for' : 'accepts'} a debugger on 127.0.0.1:${port}`,
      );
      report.info(
        `Attach with your editor, chrome://inspect or "node inspect 127.0.0.1:${port}". Press Ctrl+C to stop.`,
      );
    });
  } finally {
    // A process at a breakpoint continues when its debugger disconnects, and can then stop gracefully.
    for (const connection of connections) connection.destroy();
    report.info(`Restarting ${member.name} without the debugger`);
    try {
      await driver.updateCode(lab, [member, ...others]);
    } finally {
      // The stopped replicas have to start even if the edited code cannot be built.
      const now = await membersClock(lab);
      await replaceProcesses(lab, [member, ...others]);
      await awaitMembers(lab, [member, ...others], now(), report);
    }
  }
}

async function requestFor(lab: OpenLab, member: MemberPlan, waits: boolean): Promise<DebugRequest> {
  const { plan, folder } = lab;
  const { kind, name, process } = member;
  const [own = ''] = kind === 'node' ? ['kubelet'] : memberCommand(plan, member, { config: '', data: '' });
  const isShared = process !== undefined;
  // A container has its own copy of the request, but processes on this machine all read the same one.
  const word = isShared ? `=edited-${plan.name}-` : `${folder.config(name)}/`;
  // A leader cannot renew its Lease at a breakpoint, and would exit afterwards.
  const isElected = !isShared && (kind === 'scheduler' || kind === 'controller-manager');

  return {
    program: isShared ? 'shared-process' : own,
    word: describeLab(plan).hasSupervisor ? word : '',
    flags: isElected ? ['--leader-elect=false'] : [],
    port: await freePort(),
    waits,
  };
}

async function freePort(): Promise<number> {
  await using server = createServer();
  await listen(server, { port: 0, host: '127.0.0.1' });
  return (server.address() as AddressInfo).port;
}
