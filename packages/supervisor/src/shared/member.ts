import { type ComponentOptions, must, UsageError } from '@kubelab/component-base';
import { CONTROLLER_SIGNALS, type MemberCommands } from '@kubelab/lab/docker';
import { ProcessManager, type RunningProcess } from '@kubelab/lab/processes';
import { MemberHost } from './member-host.ts';
import type { Ended, Order } from './shared-processes.ts';

const flags = {
  name: { type: 'string', description: 'the name of the process, as shown by "ps"' },
  members: {
    type: 'string',
    description:
      "for a process without a supervisor: a JSON object that maps each member's name to its command",
  },
} as const;

/**
 * A process that runs several members. Like the process of a single member, it keeps running if the
 * supervisor dies.
 */
export const sharedProcess: ComponentOptions<typeof flags> = {
  name: 'shared-process',
  summary: "Runs several members of a lab in one process, controlled by the lab's supervisor.",
  flags,
  start({ flags, clock, log, fatal, onStop }) {
    if (process.send === undefined && flags.members === undefined)
      throw new UsageError("only a lab's supervisor can start this process");
    // Reduce the pool size from its default of 64 KiB. TLS and gRPC hold a few tiny buffers per node, and
    // each buffer keeps its whole pool in memory.
    Buffer.poolSize = 4 * 1024;
    const host = new MemberHost(clock);
    host.takeOverProcess(fatal);
    if (flags.members !== undefined) {
      // When a light lab runs in a container, this process itself restarts the components that it hosts. They
      // all write to the same log.
      const manager = new ProcessManager((_, { shared }) => host.start(must(shared)), clock, log);
      onStop(() => manager.stopAll());
      for (const [name, words] of Object.entries(JSON.parse(flags.members) as MemberCommands)) {
        const shared = { process: 'shared-process', words, logFile: '/dev/stderr', cutFile: '' };
        const start = () => manager.start(name, { command: '', args: [], shared });
        start();
        if (words[0] !== 'controller-manager' && words[0] !== 'scheduler') continue;
        process
          .on(CONTROLLER_SIGNALS.kill, () => void manager.kill(name))
          .on(CONTROLLER_SIGNALS.start, start);
      }
      return Promise.resolve();
    }
    const members = new Map<string, RunningProcess>();
    process.on('message', (order: Order) => {
      const { name } = order;
      if (order.op === 'start') {
        const member = host.start(order.spec);
        members.set(name, member);
        void member.ended.then((how) => {
          members.delete(name);
          // Sending fails if the supervisor has died. The next supervisor then kills this process.
          process.send?.({ name, how } satisfies Ended, () => undefined);
        });
      } else if (order.op === 'pause' || order.op === 'resume') members.get(name)?.[order.op]();
      else members.get(name)?.signal(order.op);
    });
    onStop(async () => {
      for (const member of members.values()) member.signal('SIGTERM');
      await Promise.all(members.values().map(({ ended }) => ended));
    });
    return Promise.resolve();
  },
};
