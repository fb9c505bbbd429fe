import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { must } from '@kubelab/component-base';
import { cpuNanoseconds } from '@kubelab/component-base/processes';
import { kubeletFlags } from '../../packages/kubelet/src/flags.ts';
import { cgroupStats } from '../../packages/kubelet/src/runtime/docker/cgroup-stats.ts';
import { byWorkers } from '../beside/trial.ts';
import type { Measure } from '../core/measure.ts';
import { type BenchLab, loadImage, SMALL_LAB, startLab } from '../support/bench-lab.ts';
import { realDriver } from '../support/drivers.ts';
import { memberProcesses } from '../support/lab-processes.ts';
import { PodCopier } from '../support/node-cri.ts';
import { PodWatch } from '../support/pod-watch.ts';
import { totalOf } from '../support/usage.ts';
import { startPods } from './runtimes.ts';

const PODS = 100;
const FIGURE = 1.15;
/**
 * A measurement ends only after the node has been nearly idle for a second, so that it includes deferred work
 * such as sending Events.
 */
const QUIET = { ms: 1_000, cpuMs: 40, tries: 10 };

/**
 * Compares the CPU time of two ways to start a burst of pods: through the node's kubelet, and by sending CRI
 * requests directly to containerd. Both create the same sandboxes and containers with the same concurrency.
 *
 * CPU time is read from the node's cgroup, so it includes processes that have exited. Both results include
 * the shims, runc, the network plugin and the containers. When the kubelet starts the pods, the result also
 * includes the kubelet itself, its child processes, kube-proxy, DNS and the ingress controller.
 */
export const podCpu: Measure = {
  name: 'pod-cpu',
  summary: `a node's CPU time to start ${PODS} pods at once (--pods sets the number), compared with calling containerd directly`,
  async run(context) {
    const ratio = { what: 'node ÷ containerd alone', unit: '×', atMost: FIGURE } as const;
    const driver = realDriver(context.drivers);
    if (driver === undefined)
      return [{ ...ratio, skipped: 'no driver with real containers works on this machine' }];
    const count = context.pods ?? PODS;
    const names = Array.from({ length: count }, (_, index) => `pod-${index}`);
    const bench = await startLab(context, driver, ['--runtime', 'containerd', ...SMALL_LAB]);
    const image = await loadImage(bench);
    const pods = await PodWatch.start(context, bench.client);
    // Start one pod and leave it running as the template that `PodCopier` copies. This also keeps one-time
    // setup out of the measurement.
    await startPods(bench.client, pods, ['pattern'], image);
    const processes = await processesOf(bench);
    const copier = await PodCopier.of(processes.containerd, 'pattern');
    context.defer(() => copier.close());
    const perPod = async (work: () => Promise<unknown>) => {
      const before = await cpuWhenQuiet(processes);
      await work();
      const after = await cpuWhenQuiet(processes);
      return (part: keyof typeof before) => (after[part] - before[part]) / count;
    };

    const atOnce = kubeletFlags['max-parallel-starts'].default;
    const direct = await perPod(() => byWorkers(count, (index) => copier.start(`copy-${index}`), atOnce));
    // Remove the copies, so that both measurements start with the same number of pods on the node. The more
    // pods a node has, the more CPU time each new pod costs.
    await copier.removeAll();
    const ours = await perPod(async () => {
      const { running, tookMs } = await startPods(bench.client, pods, names, image);
      if (running < count) throw new Error(`only ${running} of ${count} pods are running`);
      context.tell(`${count} pods running after ${(tookMs / 1000).toFixed(1)} s`);
    });

    const alone = direct('node') - direct('kubelet') - direct('helpers');
    const ms = (value: number) => `${value.toFixed(1)} ms`;
    return [
      {
        what: `CPU per pod (${count} pods): containerd alone`,
        unit: 'ms',
        value: alone,
        note: `includes: daemon ${ms(direct('daemon'))}, kubelab's network plugin and shim startup ${ms(direct('plugins'))}`,
      },
      {
        what: `CPU per pod (${count} pods): the whole node`,
        unit: 'ms',
        value: ours('node'),
        note: `includes: daemon ${ms(ours('daemon'))}, kubelet ${ms(ours('kubelet'))}, other components ${ms(ours('helpers'))}`,
      },
      {
        ...ratio,
        value: ours('node') / alone,
        note: `not included: control plane ${ms(ours('controlPlane'))}`,
      },
    ];
  },
};

async function processesOf({ lab }: BenchLab) {
  const all = await memberProcesses(lab);
  const onNode = await memberProcesses(lab, 'node-1');
  const containerd = must(
    onNode.find(({ words }) => words[0]?.endsWith('containerd') === true),
    'containerd',
  );
  // The node's init process is the parent of containerd and of all components on the node.
  const ours = onNode.filter(
    ({ pid, parent }) => pid !== containerd.pid && [pid, parent].includes(containerd.parent),
  );
  const kubelet = must(
    ours.find(({ words }) => words.some((word) => word.startsWith('--container-runtime-endpoint'))),
    'the kubelet',
  );
  return {
    containerd: containerd.pid,
    kubelet: kubelet.pid,
    helpers: ours.filter((entry) => entry !== kubelet).map(({ pid }) => pid),
    controlPlane: all.map(({ pid }) => pid).filter((pid) => onNode.every((entry) => entry.pid !== pid)),
  };
}

type Processes = Awaited<ReturnType<typeof processesOf>>;

async function cpuWhenQuiet(processes: Processes) {
  let last = await cpuMs(processes);
  for (let triesLeft = QUIET.tries; ; triesLeft--) {
    await delay(QUIET.ms);
    const now = await cpuMs(processes);
    if (now.node - last.node < QUIET.cpuMs || triesLeft === 0) return now;
    last = now;
  }
}

async function cpuMs({ containerd, kubelet, helpers, controlPlane }: Processes) {
  // Read the utime, stime, cutime and cstime fields (see proc(5)), which are in hundredths of a second.
  const [user = 0, system = 0, ...children] = (await readFile(`/proc/${containerd}/stat`, 'utf8'))
    .split(' ')
    .slice(13, 17)
    .map(Number);
  const own = async (...pids: number[]) => (await totalOf(pids, cpuNanoseconds)) / 1e6;
  return {
    node: must(await cgroupStats(kubelet, 0), "the node's cgroup").cpuNanoseconds / 1e6,
    kubelet: await own(kubelet),
    helpers: await own(...helpers),
    controlPlane: await own(...controlPlane),
    daemon: (user + system) * 10,
    plugins: children.reduce((sum, ticks) => sum + ticks * 10, 0),
  };
}
