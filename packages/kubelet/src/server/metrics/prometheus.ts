import type { MetricFamily, MetricSample } from '@kubelab/component-base';
import { parseQuantity } from '@kubelab/api';
import { CPU_PERIOD_US } from '../../core/runtime.ts';
import { type ContainerFigures, type PodFigures, sumOf } from './figures.ts';
import type { Sample } from './sampler.ts';

type Pick<T> = (sample: Sample) => T;
const seconds = (nanoseconds: number) => nanoseconds / 1e9;

/** Builds a metric family. Following the Prometheus convention, it is a counter if its name ends in `_total`, and a gauge otherwise. */
export function family(name: string, help: string, samples: readonly MetricSample[]): MetricFamily {
  return { name, help, type: name.endsWith('_total') ? 'counter' : 'gauge', samples };
}

/** Builds the metrics for `/metrics/resource`, which metrics-server scrapes. */
export function resourceMetrics(node: Sample | undefined, pods: readonly PodFigures[]): MetricFamily[] {
  const cpu: Pick<number> = (sample) => seconds(sample.cpuNanoseconds);
  const memory: Pick<number> = (sample) => sample.workingSetBytes;
  const ofNode = (read: Pick<number>) => (node === undefined ? [] : [{ value: read(node), atMs: node.atMs }]);
  const ofPods = (read: Pick<number>) =>
    pods.flatMap(({ pod, containers }): MetricSample[] => {
      const sum = sumOf(containers.map(({ sample }) => sample));
      const { name, namespace = '' } = pod.metadata;
      return sum === undefined
        ? []
        : [{ labels: { namespace, pod: name }, value: read(sum), atMs: sum.atMs }];
    });
  const ofContainers = (read: (one: ContainerFigures) => number, isTimed = true) =>
    pods.flatMap(({ pod, containers }) =>
      containers.map((one) => ({
        labels: { container: one.name, namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name },
        value: read(one),
        ...(isTimed ? { atMs: one.sample.atMs } : {}),
      })),
    );
  const stable = (name: string, help: string, samples: readonly MetricSample[]) =>
    family(name, `[STABLE] ${help}`, samples);
  return [
    stable(
      'container_cpu_usage_seconds_total',
      'Cumulative cpu time consumed by the container in core-seconds',
      ofContainers(({ sample }) => cpu(sample)),
    ),
    stable(
      'container_memory_working_set_bytes',
      'Current working set of the container in bytes',
      ofContainers(({ sample }) => memory(sample)),
    ),
    stable(
      'container_start_time_seconds',
      'Start time of the container since unix epoch in seconds',
      ofContainers(({ startedAtMs }) => startedAtMs / 1000, false),
    ),
    stable(
      'node_cpu_usage_seconds_total',
      'Cumulative cpu time consumed by the node in core-seconds',
      ofNode(cpu),
    ),
    stable('node_memory_working_set_bytes', 'Current working set of the node in bytes', ofNode(memory)),
    stable(
      'pod_cpu_usage_seconds_total',
      'Cumulative cpu time consumed by the pod in core-seconds',
      ofPods(cpu),
    ),
    stable('pod_memory_working_set_bytes', 'Current working set of the pod in bytes', ofPods(memory)),
    stable('resource_scrape_error', '1 if there was an error while getting container metrics, 0 otherwise', [
      { value: 0 },
    ]),
  ];
}

interface Counted {
  readonly name: string;
  readonly help: string;
  readonly read: (sample: Sample) => number;
  readonly labels?: Readonly<Record<string, string>>;
}

const COUNTED: readonly Counted[] = [
  {
    name: 'container_cpu_usage_seconds_total',
    help: 'Cumulative cpu time consumed in seconds.',
    read: (one) => seconds(one.cpuNanoseconds),
    labels: { cpu: 'total' },
  },
  {
    name: 'container_cpu_user_seconds_total',
    help: 'Cumulative user cpu time consumed in seconds.',
    read: (one) => seconds(one.userNanoseconds),
  },
  {
    name: 'container_cpu_system_seconds_total',
    help: 'Cumulative system cpu time consumed in seconds.',
    read: (one) => seconds(one.systemNanoseconds),
  },
  {
    name: 'container_cpu_cfs_periods_total',
    help: 'Number of elapsed enforcement period intervals.',
    read: (one) => one.periods,
  },
  {
    name: 'container_cpu_cfs_throttled_periods_total',
    help: 'Number of throttled period intervals.',
    read: (one) => one.throttledPeriods,
  },
  {
    name: 'container_cpu_cfs_throttled_seconds_total',
    help: 'Total time duration the container has been throttled.',
    read: (one) => seconds(one.throttledNanoseconds),
  },
  {
    name: 'container_memory_usage_bytes',
    help: 'Current memory usage in bytes, including all memory regardless of when it was accessed',
    read: (one) => one.memoryBytes,
  },
  {
    name: 'container_memory_working_set_bytes',
    help: 'Current working set in bytes.',
    read: (one) => one.workingSetBytes,
  },
  { name: 'container_memory_rss', help: 'Size of RSS in bytes.', read: (one) => one.rssBytes },
  {
    name: 'container_memory_cache',
    help: 'Number of bytes of page cache memory.',
    read: (one) => one.cacheBytes,
  },
  {
    name: 'container_last_seen',
    help: 'Last time a container was seen by the exporter',
    read: (one) => Math.round(one.atMs / 1000),
  },
];

const INTERFACE = [
  ['container_network_receive_bytes_total', 'Cumulative count of bytes received', 'rxBytes'],
  ['container_network_receive_packets_total', 'Cumulative count of packets received', 'rxPackets'],
  [
    'container_network_receive_errors_total',
    'Cumulative count of errors encountered while receiving',
    'rxErrors',
  ],
  [
    'container_network_receive_packets_dropped_total',
    'Cumulative count of packets dropped while receiving',
    'rxDropped',
  ],
  ['container_network_transmit_bytes_total', 'Cumulative count of bytes transmitted', 'txBytes'],
  ['container_network_transmit_packets_total', 'Cumulative count of packets transmitted', 'txPackets'],
  [
    'container_network_transmit_errors_total',
    'Cumulative count of errors encountered while transmitting',
    'txErrors',
  ],
  [
    'container_network_transmit_packets_dropped_total',
    'Cumulative count of packets dropped while transmitting',
    'txDropped',
  ],
] as const;

/**
 * Builds the metrics for `/metrics/cadvisor`. The `container` label is the container's name, or empty if the series describes a whole pod.
 * Series that describe the node have the `id` label `/`.
 */
export function cadvisorMetrics(
  node: Sample | undefined,
  pods: readonly PodFigures[],
  machine: { readonly cpu: number; readonly memoryBytes: number },
): MetricFamily[] {
  const rows = pods.flatMap(({ pod, containers }) => {
    const place = { namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name };
    const sum = sumOf(containers.map(({ sample }) => sample));
    const each = containers.map((one) => ({ labels: labelsOf(pod, one), sample: one.sample }));
    const whole = { container: '', id: `/kubepods/pod${pod.metadata.uid}`, image: '', name: '', ...place };
    return sum === undefined ? [] : [{ labels: whole, sample: sum }, ...each];
  });
  if (node !== undefined) {
    rows.unshift({
      labels: { container: '', id: '/', image: '', name: '', namespace: '', pod: '' },
      sample: node,
    });
  }
  const counted = COUNTED.map(({ name, help, read, labels: more }) => {
    const samples = rows.map(({ labels, sample }) => ({
      labels: { ...labels, ...more },
      value: read(sample),
      atMs: sample.atMs,
    }));
    return family(name, help, samples);
  });
  const wholes = rows.filter(({ labels }) => labels.container === '');
  const interfaces = INTERFACE.map(([name, help, field]) => {
    const samples = wholes.flatMap(({ labels, sample: { network, atMs } }) =>
      network.map((one) => ({ labels: { ...labels, interface: one.name }, value: one[field], atMs })),
    );
    return family(name, help, samples);
  });
  return [
    ...counted,
    ...interfaces,
    ...specMetrics(pods),
    family('machine_cpu_cores', 'Number of logical CPU cores.', [{ value: machine.cpu }]),
    family('machine_memory_bytes', 'Amount of memory installed on the machine.', [
      { value: machine.memoryBytes },
    ]),
    family('container_scrape_error', '1 if there was an error while getting container metrics, 0 otherwise', [
      { value: 0 },
    ]),
  ];
}

function labelsOf({ metadata }: PodFigures['pod'], { name, id, image }: ContainerFigures, more = {}) {
  return {
    container: name,
    id,
    image,
    name: id,
    ...more,
    namespace: metadata.namespace ?? '',
    pod: metadata.name,
  };
}

/** Returns a factory for gauges with one sample per container. A container is skipped if `read` returns undefined for it. */
export function containerGauges(pods: readonly PodFigures[], moreLabels = {}) {
  return (name: string, help: string, read: (one: ContainerFigures) => number | undefined): MetricFamily => {
    const samples = pods.flatMap(({ pod, containers }) =>
      containers.flatMap((one) => {
        const value = read(one);
        return value === undefined ? [] : [{ labels: labelsOf(pod, one, moreLabels), value }];
      }),
    );
    return family(name, help, samples);
  };
}

function specMetrics(pods: readonly PodFigures[]): MetricFamily[] {
  const gauge = containerGauges(pods);
  const limit = ({ spec }: ContainerFigures, name: string) => {
    const quantity = spec.resources?.limits?.[name];
    return quantity === undefined ? undefined : Number(parseQuantity(quantity).nanos) / 1e9;
  };
  return [
    gauge(
      'container_start_time_seconds',
      'Start time of the container since unix epoch in seconds.',
      ({ startedAtMs }) => startedAtMs / 1000,
    ),
    gauge(
      'container_spec_memory_limit_bytes',
      'Memory limit for the container.',
      (one) => limit(one, 'memory') ?? 0,
    ),
    gauge('container_spec_cpu_period', 'CPU period of the container.', () => CPU_PERIOD_US),
    gauge('container_spec_cpu_quota', 'CPU quota of the container.', (one) => {
      const cores = limit(one, 'cpu');
      return cores === undefined ? undefined : Math.round(cores * CPU_PERIOD_US);
    }),
  ];
}
