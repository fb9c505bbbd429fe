import { type Clock, counter, exponentialBuckets, histogram, type Metrics } from '@kubelab/component-base';
import type { Runtime } from '../core/runtime.ts';

const CALLS = counter('kubelet_runtime_operations_total', 'Calls to the container runtime.', [
  'operation_type',
]);
const ERRORS = counter(
  'kubelet_runtime_operations_errors_total',
  'Calls to the container runtime that failed.',
  ['operation_type'],
);
const DURATION = histogram(
  'kubelet_runtime_operations_duration_seconds',
  'Duration of calls to the container runtime.',
  ['operation_type'],
  exponentialBuckets(0.005, 2.5, 14),
);

/** Upstream's name for each operation that is measured. */
const OPERATIONS: Readonly<Partial<Record<string | symbol, string>>> = {
  version: 'version',
  runPodSandbox: 'run_podsandbox',
  stopPodSandbox: 'stop_podsandbox',
  removePodSandbox: 'remove_podsandbox',
  createContainer: 'create_container',
  startContainer: 'start_container',
  stopContainer: 'stop_container',
  removeContainer: 'remove_container',
  containerStatus: 'container_status',
  updateContainerResources: 'update_container',
  listPods: 'list_podsandbox',
  listStates: 'list_containers',
  execSync: 'exec_sync',
  imageStatus: 'image_status',
  pullImage: 'pull_image',
  listImages: 'list_images',
  removeImage: 'remove_image',
} satisfies Partial<Record<keyof Runtime, string>>;

/** Wraps a runtime, so that its calls are counted and timed. */
export function measuringCalls(runtime: Runtime, metrics: Metrics, clock: Clock): Runtime {
  return new Proxy(runtime, {
    get(_, key) {
      const value: unknown = Reflect.get(runtime, key);
      if (typeof value !== 'function') return value;
      const operation = Object.hasOwn(OPERATIONS, key) ? OPERATIONS[key] : undefined;
      // Bind the method, because a private field cannot be read through a proxy.
      if (operation === undefined) return value.bind(runtime) as unknown;
      return (...words: unknown[]) => {
        const labels = { operation_type: operation };
        const startMs = clock.monotonic();
        const call = Promise.resolve(Reflect.apply(value, runtime, words));
        const ended = (isFailed: boolean) => {
          metrics.add(CALLS, labels);
          metrics.observe(DURATION, labels, (clock.monotonic() - startMs) / 1000);
          metrics.add(ERRORS, labels, Number(isFailed));
        };
        call.then(
          () => ended(false),
          () => {
            // The caller gets the error.
            ended(true);
          },
        );
        return call;
      };
    },
  });
}
