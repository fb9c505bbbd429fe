import { Origin } from '@kubelab/client';
import { logFailure, Tally, type Timer } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import type { ProbeResults } from '../core/plan-pod.ts';
import { type ContainerSpec, podContainers, type PodObject, type PodRuntime } from '../core/types.ts';
import type { ContainerRecord } from '../runtime/types.ts';
import { runProbe } from './handlers.ts';
import type { PodWorkers } from './pod-workers.ts';

type ProbeKind = 'startup' | 'liveness' | 'readiness';
const KINDS = ['startup', 'liveness', 'readiness'] as const;
const WORDS: Readonly<Record<ProbeKind, string>> = {
  startup: 'Startup',
  liveness: 'Liveness',
  readiness: 'Readiness',
};

type ProbeSpec = NonNullable<ContainerSpec['livenessProbe']>;

interface Verdict {
  readonly kind: ProbeKind;
  readonly spec: ProbeSpec;
  /** Whether the probe passes. Undefined until the first result. */
  passes: boolean | undefined;
  inRow: number;
  /** When the prober began waiting for the probe's result to change. Used as the start time in traces. */
  sinceMs: number | undefined;
  last?: boolean;
  timer?: Timer;
}

interface Probed {
  readonly id: string;
  readonly pod: PodObject;
  readonly container: ContainerSpec;
  readonly podIp: string;
  readonly verdicts: Map<ProbeKind, Verdict>;
  isStopped: boolean;
  /** True while the container is terminating, when only the readiness probe still runs. */
  isTerminating?: boolean;
}

export interface ProberOptions extends Pick<KubeletContext, 'runtime' | 'clock' | 'log' | 'event'> {
  readonly hostIp: string;
  /** Used to trigger another pass for a pod when one of its probe results changes. */
  readonly workers: Pick<PodWorkers, 'onProbeResult'>;
}

/**
 * Runs the probes of running containers and stores their results.
 * Invariants
 *   PROBE-1  liveness and readiness probes do not run before the startup probe has succeeded
 *   PROBE-2  while a pod terminates, its readiness probes continue and the others stop
 */
export class Prober implements ProbeResults {
  readonly #options: ProberOptions;
  readonly #probed = new Map<string, Probed>();
  readonly outcomes = new Tally(
    'prober_probe_total',
    'Cumulative number of a liveness, readiness or startup probe for a container by result.',
  );

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  /**
   * Starts the probes of running containers and stops all others. `wasReady` returns a container's readiness from before a kubelet restart.
   */
  sync(pod: PodObject, runtime: PodRuntime, wasReady: (record: ContainerRecord) => boolean): void {
    const specs = new Map(podContainers(pod).map((container) => [container.spec.name, container]));
    for (const record of runtime.containers) {
      const container = specs.get(record.name);
      if (record.state !== 'running' || container === undefined || container.kind === 'init') {
        this.#stop(record.id);
      } else if (!this.#probed.has(record.id)) {
        const ip = runtime.sandboxes[0]?.ip ?? '';
        const podIp = pod.spec.hostNetwork === true ? this.#options.hostIp : ip;
        this.#start(pod, container.spec, record, podIp, wasReady(record));
      }
    }
  }

  startup(containerId: string): 'pending' | 'passed' | 'failed' {
    const verdict = this.#probed.get(containerId)?.verdicts.get('startup');
    if (verdict === undefined || verdict.passes === true) return 'passed';
    return verdict.passes === false ? 'failed' : 'pending';
  }

  liveness(containerId: string): 'passed' | 'failed' {
    return this.#probed.get(containerId)?.verdicts.get('liveness')?.passes === false ? 'failed' : 'passed';
  }

  isReady(containerId: string): boolean {
    const probed = this.#probed.get(containerId);
    if (probed === undefined) return false;
    const verdict = probed.verdicts.get('readiness');
    return verdict === undefined || verdict.passes === true;
  }

  /** PROBE-2 */
  keepOnlyReadiness(uid: string): void {
    for (const probed of this.#probed.values())
      if (probed.pod.metadata.uid === uid) probed.isTerminating = true;
  }

  stopPod(uid: string): void {
    for (const [id, probed] of this.#probed) if (probed.pod.metadata.uid === uid) this.#stop(id);
  }

  #start(
    pod: PodObject,
    container: ContainerSpec,
    record: ContainerRecord,
    podIp: string,
    wasReady: boolean,
  ): void {
    const probed: Probed = { id: record.id, pod, container, podIp, verdicts: new Map(), isStopped: false };
    this.#probed.set(record.id, probed);
    const ageMs = this.#options.clock.now() - (record.startedAtMs ?? record.createdAtMs);
    const { startupProbe: startup, livenessProbe: liveness, readinessProbe: readiness } = container;
    for (const kind of KINDS) {
      const spec = { startup, liveness, readiness }[kind];
      if (spec === undefined) continue;
      const passes =
        kind === 'liveness' ? true : kind === 'readiness' ? wasReady : wasReady ? true : undefined;
      const verdict: Verdict = { kind, spec, passes, inRow: 0, sinceMs: this.#options.clock.now() };
      probed.verdicts.set(kind, verdict);
      const waitMs = Math.max(0, (spec.initialDelaySeconds ?? 0) * 1000 - ageMs);
      if (kind === 'startup' && passes === true) continue;
      this.#schedule(probed, verdict, waitMs);
    }
  }

  #schedule(probed: Probed, verdict: Verdict, delayMs: number): void {
    if (probed.isStopped) return;
    verdict.timer = this.#options.clock.setTimer(delayMs, () => {
      void this.#probe(probed, verdict)
        .catch((error: unknown) => logFailure(this.#options.log, 'failed to run a probe', error))
        .then((continues) => {
          if (continues !== false) this.#schedule(probed, verdict, (verdict.spec.periodSeconds ?? 10) * 1000);
        });
    });
  }

  /** Runs a probe once. Returns whether the probe should run again. */
  async #probe(probed: Probed, verdict: Verdict): Promise<boolean> {
    const { id, pod, container, podIp } = probed;
    const { kind, spec } = verdict;
    if (probed.isTerminating === true && kind !== 'readiness') return false; // PROBE-2
    if (kind !== 'startup' && this.startup(id) !== 'passed') return true; // PROBE-1
    const { runtime, clock, event, log } = this.#options;
    const target = { runtime, clock, containerId: id, container, podIp };
    const startMs = clock.now();
    const outcome = await runProbe(spec, target, (spec.timeoutSeconds ?? 1) * 1000);
    if (probed.isStopped) return false;
    const warn = (reason: string, what: string) =>
      event(pod, 'Warning', reason, `${WORDS[kind]} probe ${what}: ${outcome.output}`, container.name);
    if (outcome.isWarning === true) warn('ProbeWarning', 'warning');
    const { name: podName, namespace = '', uid } = pod.metadata;
    this.outcomes.add({
      container: container.name,
      namespace,
      pod: podName,
      pod_uid: uid,
      probe_type: WORDS[kind],
      result: outcome.ok ? 'successful' : 'failed',
    });
    if (!outcome.ok) {
      warn('Unhealthy', 'failed');
      log.debug('probe failed', { pod: podName, container: container.name, kind });
    }
    // #region probe-verdict
    verdict.inRow = verdict.last === outcome.ok ? verdict.inRow + 1 : 1;
    verdict.last = outcome.ok;
    const threshold = outcome.ok ? (spec.successThreshold ?? 1) : (spec.failureThreshold ?? 3);
    if (verdict.passes === true && outcome.ok) verdict.sinceMs = undefined;
    else verdict.sinceMs ??= startMs;
    if (verdict.inRow < threshold || verdict.passes === outcome.ok) return true;
    const error = outcome.ok ? undefined : 'it fails';
    Origin.current()?.did({
      what: kind,
      detail: probed.container.name,
      startMs: verdict.sinceMs ?? startMs,
      endMs: clock.now(),
      error,
    });
    verdict.sinceMs = undefined;
    verdict.passes = outcome.ok;
    this.#options.workers.onProbeResult(uid);
    // #endregion
    if (kind === 'startup' && outcome.ok) this.#probeImmediately(probed);
    return kind === 'readiness' || (kind === 'liveness' && outcome.ok);
  }

  /** After the startup probe has succeeded, the readiness probe runs immediately instead of after the rest of its period. */
  #probeImmediately(probed: Probed): void {
    const readiness = probed.verdicts.get('readiness');
    if (readiness === undefined) return;
    readiness.timer?.cancel();
    this.#schedule(probed, readiness, 0);
  }

  #stop(id: string): void {
    const probed = this.#probed.get(id);
    if (probed === undefined) return;
    probed.isStopped = true;
    for (const verdict of probed.verdicts.values()) verdict.timer?.cancel();
    this.#probed.delete(id);
  }
}
