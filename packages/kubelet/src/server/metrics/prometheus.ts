import { parseQuantity, podQosClass } from '@kubelab/api';
import { counter, gauge, type Labels, type Metric, type Metrics } from '@kubelab/component-base';
import { QOS_FOLDERS } from '../../core/pod-cgroup.ts';
import { CPU_PERIOD_US, type PodSandbox } from '../../core/runtime.ts';
import type { PodObject } from '../../core/types.ts';
import { PAUSE_IMAGE } from '../../runtime/pause-archive.ts';
import { type ContainerFigures, type PodFigures, podSample, sumOf } from './figures.ts';
import type { Sample } from './sampler.ts';

interface Figures {
  readonly node: Sample | undefined;
  readonly pods: readonly PodFigures[];
}

const seconds = (nanoseconds: number) => nanoseconds / 1e9;

const POD = ['namespace', 'pod'] as const;
const CONTAINER = ['container', ...POD] as const;
const OF_CONTAINER = [
  counter('container_cpu_usage_seconds_total', 'CPU time. Served at `/metrics/resource`.', CONTAINER),
  gauge('container_memory_working_set_bytes', 'The working set. Served at `/metrics/resource`.', CONTAINER),
] as const;
const OF_POD = [
  counter('pod_cpu_usage_seconds_total', 'CPU time. Served at `/metrics/resource`.', POD),
  gauge('pod_memory_working_set_bytes', 'The working set. Served at `/metrics/resource`.', POD),
] as const;
const OF_NODE = [
  counter('node_cpu_usage_seconds_total', 'CPU time. Served at `/metrics/resource`.'),
  gauge('node_memory_working_set_bytes', 'The working set. Served at `/metrics/resource`.'),
] as const;
const STARTED = gauge(
  'container_start_time_seconds',
  'The start time. Served at `/metrics/resource`.',
  CONTAINER,
);
const RESOURCE_ERROR = gauge(
  'resource_scrape_error',
  'Always 0, because an error fails the scrape. Served at `/metrics/resource`.',
);

/** Sets the metrics of `/metrics/resource`, which metrics-server scrapes. */
export function collectResources(scrape: Metrics, { node, pods }: Figures): void {
  const set = <L extends string>(
    [cpu, memory]: readonly [Metric<'counter', L>, Metric<'gauge', L>],
    labels: Labels<NoInfer<L>>,
    sample: Sample | undefined,
  ) => {
    if (sample === undefined) return;
    scrape.set(cpu, labels, seconds(sample.cpuNanoseconds), sample.atMs);
    scrape.set(memory, labels, sample.workingSetBytes, sample.atMs);
  };
  for (const { pod, containers } of pods) {
    for (const { name, sample, startedAtMs } of containers) {
      set(OF_CONTAINER, { container: name, ...placeOf(pod) }, sample);
      scrape.set(STARTED, { container: name, ...placeOf(pod) }, startedAtMs / 1000);
    }
    set(OF_POD, placeOf(pod), sumOf(containers.map(({ sample }) => sample)));
  }
  set(OF_NODE, {}, node);
  scrape.set(RESOURCE_ERROR, {}, 0);
}

const CGROUP = ['container', 'id', 'image', 'name', ...POD] as const;
type CgroupLabels = Labels<(typeof CGROUP)[number]>;

const CPU = counter('container_cpu_usage_seconds_total', 'CPU time.', [...CGROUP, 'cpu']);
const COUNTED: readonly (readonly [
  Metric<'counter' | 'gauge', keyof CgroupLabels>,
  (one: Sample) => number | undefined,
])[] = [
  [
    counter('container_cpu_user_seconds_total', 'CPU time in user mode.', CGROUP),
    (one) => seconds(one.userNanoseconds),
  ],
  [
    counter('container_cpu_system_seconds_total', 'CPU time in the kernel.', CGROUP),
    (one) => seconds(one.systemNanoseconds),
  ],
  [
    counter('container_cpu_cfs_periods_total', 'Periods in which the CPU limit was enforced.', CGROUP),
    (one) => one.periods,
  ],
  [
    counter('container_cpu_cfs_throttled_periods_total', 'Periods with throttling.', CGROUP),
    (one) => one.throttledPeriods,
  ],
  [
    counter('container_cpu_cfs_throttled_seconds_total', 'Time spent throttled.', CGROUP),
    (one) => seconds(one.throttledNanoseconds),
  ],
  [
    gauge('container_memory_usage_bytes', 'Memory in use, including caches.', CGROUP),
    (one) => one.memoryBytes,
  ],
  [gauge('container_memory_working_set_bytes', 'The working set.', CGROUP), (one) => one.workingSetBytes],
  [gauge('container_memory_rss', 'Anonymous memory, in bytes.', CGROUP), (one) => one.rssBytes],
  [gauge('container_memory_cache', 'The page cache, in bytes.', CGROUP), (one) => one.cacheBytes],
  [
    counter('container_oom_events_total', 'Processes that the OOM killer has killed.', CGROUP),
    (one) => one.oomKills,
  ],
  [
    counter(
      'container_pressure_cpu_waiting_seconds_total',
      'Time in which some tasks waited for a CPU.',
      CGROUP,
    ),
    (one) => one.pressure && one.pressure.cpu.some.total / 1e6,
  ],
  [
    counter(
      'container_pressure_cpu_stalled_seconds_total',
      'Time in which all tasks waited for a CPU.',
      CGROUP,
    ),
    (one) => one.pressure && one.pressure.cpu.full.total / 1e6,
  ],
  [
    counter(
      'container_pressure_memory_waiting_seconds_total',
      'Time in which some tasks waited for memory.',
      CGROUP,
    ),
    (one) => one.pressure && one.pressure.memory.some.total / 1e6,
  ],
  [
    counter(
      'container_pressure_memory_stalled_seconds_total',
      'Time in which all tasks waited for memory.',
      CGROUP,
    ),
    (one) => one.pressure && one.pressure.memory.full.total / 1e6,
  ],
  [
    counter(
      'container_pressure_io_waiting_seconds_total',
      'Time in which some tasks waited for I/O.',
      CGROUP,
    ),
    (one) => one.pressure && one.pressure.io.some.total / 1e6,
  ],
  [
    counter('container_pressure_io_stalled_seconds_total', 'Time in which all tasks waited for I/O.', CGROUP),
    (one) => one.pressure && one.pressure.io.full.total / 1e6,
  ],
  [
    gauge('container_last_seen', 'The time of the measurement.', CGROUP),
    (one) => Math.round(one.atMs / 1000),
  ],
];

const INTERFACE = [...CGROUP, 'interface'] as const;
const NETWORK = [
  ['rxBytes', counter('container_network_receive_bytes_total', 'Bytes received.', INTERFACE)],
  ['rxPackets', counter('container_network_receive_packets_total', 'Packets received.', INTERFACE)],
  ['rxErrors', counter('container_network_receive_errors_total', 'Errors while receiving.', INTERFACE)],
  [
    'rxDropped',
    counter('container_network_receive_packets_dropped_total', 'Incoming packets dropped.', INTERFACE),
  ],
  ['txBytes', counter('container_network_transmit_bytes_total', 'Bytes sent.', INTERFACE)],
  ['txPackets', counter('container_network_transmit_packets_total', 'Packets sent.', INTERFACE)],
  ['txErrors', counter('container_network_transmit_errors_total', 'Errors while sending.', INTERFACE)],
  [
    'txDropped',
    counter('container_network_transmit_packets_dropped_total', 'Outgoing packets dropped.', INTERFACE),
  ],
] as const;

const START_TIME = gauge('container_start_time_seconds', 'The start time.', CGROUP);
const MEMORY_LIMIT = gauge('container_spec_memory_limit_bytes', 'The memory limit, or 0.', CGROUP);
const CPU_PERIOD = gauge(
  'container_spec_cpu_period',
  'The period of the CPU quota, in microseconds.',
  CGROUP,
);
const CPU_QUOTA = gauge('container_spec_cpu_quota', 'The CPU quota, in microseconds.', CGROUP);
const CORES = gauge('machine_cpu_cores', "The node's CPUs.");
const MEMORY = gauge('machine_memory_bytes', "The node's memory.");
const SCRAPE_ERROR = gauge('container_scrape_error', 'Always 0, because an error fails the scrape.');

interface CadvisorFigures extends Figures {
  readonly machine: {
    readonly cpu: number;
    readonly memoryBytes: number;
    readonly cpuPeriodUs?: number | undefined;
  };
  readonly sandboxes: readonly Pick<PodSandbox, 'id' | 'pod' | 'isReady'>[];
}

/**
 * Sets the metrics of `/metrics/cadvisor`. The `container` label is empty if the series describes a whole pod
 * or its network. Series that describe the node have the `id` label `/`.
 */
export function collectCadvisor(scrape: Metrics, { node, pods, machine, sandboxes }: CadvisorFigures): void {
  const whole = { container: '', id: '/', image: '', name: '', namespace: '', pod: '' };
  if (node !== undefined) {
    setUsage(scrape, whole, node);
    setNetwork(scrape, whole, node);
  }
  for (const { pod, containers } of pods) {
    const sum = podSample(containers);
    if (sum === undefined) continue;
    const id = podCgroupOf(pod);
    const labels = { ...whole, id, ...placeOf(pod) };
    setUsage(scrape, labels, sum);
    // The network namespace belongs to the pause container.
    const name = sandboxes.find((one) => one.isReady && one.pod.uid === pod.metadata.uid)?.id;
    setNetwork(
      scrape,
      name === undefined ? labels : { ...labels, id: `${id}/${name}`, image: PAUSE_IMAGE, name },
      sum,
    );
    for (const container of containers) {
      setUsage(scrape, containerLabels(pod, container), container.sample);
      setSpec(scrape, containerLabels(pod, container), container, machine.cpuPeriodUs);
    }
  }
  scrape.set(CORES, {}, machine.cpu);
  scrape.set(MEMORY, {}, machine.memoryBytes);
  scrape.set(SCRAPE_ERROR, {}, 0);
}

function setUsage(scrape: Metrics, labels: CgroupLabels, sample: Sample): void {
  scrape.set(CPU, { ...labels, cpu: 'total' }, seconds(sample.cpuNanoseconds), sample.atMs);
  for (const [metric, read] of COUNTED) {
    const value = read(sample);
    if (value !== undefined) scrape.set(metric, labels, value, sample.atMs);
  }
}

function setNetwork(scrape: Metrics, labels: CgroupLabels, { network, atMs }: Sample): void {
  for (const one of network)
    for (const [field, metric] of NETWORK)
      scrape.set(metric, { ...labels, interface: one.name }, one[field], atMs);
}

function setSpec(
  scrape: Metrics,
  labels: CgroupLabels,
  { spec, startedAtMs }: ContainerFigures,
  periodUs = CPU_PERIOD_US,
): void {
  const { cpu, memory = 0 } = spec.resources?.limits ?? {};
  const amount = (quantity: string | number) => Number(parseQuantity(quantity).nanos) / 1e9;
  scrape.set(START_TIME, labels, startedAtMs / 1000);
  scrape.set(MEMORY_LIMIT, labels, amount(memory));
  scrape.set(CPU_PERIOD, labels, periodUs);
  if (cpu !== undefined) scrape.set(CPU_QUOTA, labels, Math.round(amount(cpu) * periodUs));
}

function placeOf({ metadata }: PodObject) {
  return { namespace: metadata.namespace ?? '', pod: metadata.name };
}

/** Returns the pod's cgroup, relative to the node's. */
function podCgroupOf(pod: PodObject): string {
  return `/kubepods${QOS_FOLDERS[podQosClass(pod)]}/pod${pod.metadata.uid}`;
}

export function containerLabels(pod: PodObject, container: ContainerFigures): CgroupLabels {
  const { name, id, image } = container;
  return { container: name, id: `${podCgroupOf(pod)}/${id}`, image, name: id, ...placeOf(pod) };
}
