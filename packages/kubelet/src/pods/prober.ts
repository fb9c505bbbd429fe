import { Origin } from '@kubelab/client';
import { counter, logFailure, type Timer } from '@kubelab/component-base';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { KubeletContext } from '../context.ts';
import type { ProbeResults } from '../core/plan-pod.ts';
import type { PodWorkerRegistry } from '../core/pod-worker-registry.ts';
import type { ContainerRecord } from '../core/runtime.ts';
import {
  type ContainerSpec,
  containerNamed,
  containerStatusesOf,
  type Outcome,
  type PodObject,
  type PodSnapshot,
} from '../core/types.ts';
import { hollowProbe } from '../runtime/hollow/hollow-run.ts';
import { runProbe } from './handlers.ts';

type ProbeKind = 'startup' | 'liveness' | 'readiness';
const KINDS = ['startup', 'liveness', 'readiness'] as const;
const WORDS: Readonly<Record<ProbeKind, string>> = {
  startup: 'Startup',
  liveness: 'Liveness',
  readiness: 'Readiness',
};

/** How often a probe that cannot run is tried before its result is discarded. */
const TRIES = 3;
/** The shortest time between two readiness probes that syncs trigger. Upstream syncs at most this often. */
const TRIGGER_MS = 1000;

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
  /** The probe runs at whole periods after this time. Like `ranAtMs`, it is on the monotonic clock. */
  tickMs: number;
  ranAtMs: number;
  /** True if a sync has asked for a run before the next tick. */
  isTriggered: boolean;
  /** Undefined while the probe runs. */
  timer?: Timer | undefined;
}

interface Probed {
  readonly id: string;
  readonly pod: PodObject;
  readonly container: ContainerSpec;
  readonly podIp: string;
  readonly startedAtMs: number;
  readonly verdicts: Map<ProbeKind, Verdict>;
  isStopped: boolean;
  /** True while the container is terminating, when only the readiness probe still runs. */
  isTerminating?: boolean;
}

interface ProbedPod {
  /** When the periods of the pod's probes began, on the monotonic clock. */
  readonly sinceMs: number;
  readonly containers: Set<Probed>;
}

const PROBES = counter(
  'prober_probe_total',
  'Liveness, readiness and startup probes by result. Served at `/metrics/probes`.',
  ['container', 'namespace', 'pod', 'pod_uid', 'probe_type', 'result'],
);

export interface ProberOptions
  extends Pick<KubeletContext, 'runtime' | 'clock' | 'log' | 'event' | 'metrics'> {
  readonly hostIp: string;
  readonly gates: FeatureGates;
  /** Used to trigger another pass for a pod when one of its probe results changes. */
  readonly workers: Pick<PodWorkerRegistry, 'onProbeResult'>;
}

/**
 * Runs the probes of running containers and stores their results.
 * Invariants
 *   PROBE-1  liveness and readiness probes do not run before the startup probe has succeeded
 *   PROBE-2  while a pod terminates, its readiness probes continue and the others stop
 *   PROBE-3  probes run at fixed periods that begin before the container starts, not when it starts
 *   PROBE-4  a probe that cannot run counts as neither a success nor a failure
 */
export class Prober implements ProbeResults {
  readonly #options: ProberOptions;
  readonly #probed = new Map<string, Probed>();
  readonly #pods = new Map<string, ProbedPod>();

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  /** PROBE-3: begins the periods of a pod's probes, unless they have begun. */
  addPod(uid: string): ProbedPod {
    return this.#pods.getOrInsertComputed(uid, () => ({
      sinceMs: this.#options.clock.monotonic(),
      containers: new Set(),
    }));
  }

  /**
   * Starts the probes of running containers and stops all others. Also triggers the readiness probe of each
   * container that has started but is not ready.
   */
  sync(pod: PodObject, snapshot: PodSnapshot): void {
    const running = snapshot.containers.filter(({ state }) => state === 'running');
    for (const probed of this.#containersOf(pod.metadata.uid))
      if (!running.some(({ id }) => id === probed.id)) this.#stop(probed);
    const podIp = pod.spec.hostNetwork === true ? this.#options.hostIp : (snapshot.sandboxes[0]?.ip ?? '');
    for (const record of running) {
      const container = containerNamed(pod, record.name);
      if (container === undefined) continue;
      const probed = this.#probed.get(record.id) ?? this.#start(pod, container, record, podIp);
      const readiness = probed.verdicts.get('readiness');
      if (readiness?.passes !== false || this.startup(record.id) !== 'passed') continue;
      readiness.isTriggered = true;
      if (readiness.timer !== undefined) this.#schedule(probed, readiness);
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
    for (const probed of this.#containersOf(uid)) probed.isTerminating = true;
  }

  stopPod(uid: string): void {
    for (const probed of this.#containersOf(uid)) this.#stop(probed);
    this.#pods.delete(uid);
  }

  /** Stops the probes of a deleted pod, and removes their metrics. */
  forget(uid: string): void {
    this.stopPod(uid);
    this.#options.metrics.findPage('probes')?.remove(PROBES, { pod_uid: uid });
  }

  #containersOf(uid: string): Iterable<Probed> {
    return this.#pods.get(uid)?.containers ?? [];
  }

  #start(pod: PodObject, container: ContainerSpec, record: ContainerRecord, podIp: string): Probed {
    const { clock, runtime } = this.#options;
    const { id } = record;
    // The initial delay counts from the start time in the status, which has whole seconds.
    const startedAtMs = Math.floor((record.startedAtMs ?? record.createdAtMs) / 1000) * 1000;
    const probed: Probed = { id, pod, container, podIp, startedAtMs, verdicts: new Map(), isStopped: false };
    const { containers, sinceMs: tickMs } = this.addPod(pod.metadata.uid);
    containers.add(probed);
    this.#probed.set(id, probed);
    // After a restart of the kubelet, the results in the pod's status still apply.
    const known = containerStatusesOf(pod.status).find(
      (one) => one.containerID === `${runtime.scheme}://${id}`,
    );
    const initial = {
      startup: known?.started === true || undefined,
      liveness: true,
      readiness: known?.ready === true,
    };
    const { startupProbe: startup, livenessProbe: liveness, readinessProbe: readiness } = container;
    for (const kind of KINDS) {
      const spec = { startup, liveness, readiness }[kind];
      const passes = initial[kind];
      if (spec === undefined || (kind === 'startup' && passes === true)) continue;
      // A simulated container needs no time to start, so it does not wait for the first tick.
      const schedule = { tickMs, ranAtMs: -Infinity, isTriggered: runtime.isHollow };
      const verdict: Verdict = { kind, spec, passes, inRow: 0, sinceMs: clock.now(), ...schedule };
      probed.verdicts.set(kind, verdict);
      this.#schedule(probed, verdict);
    }
    return probed;
  }

  /** Schedules the next run. A triggered run begins a new period. */
  #schedule(probed: Probed, verdict: Verdict): void {
    const { clock, log } = this.#options;
    if (probed.isStopped) return;
    const nowMs = clock.monotonic();
    const periodMs = (verdict.spec.periodSeconds ?? 10) * 1000;
    const isFirst = verdict.ranAtMs === -Infinity;
    const periods = Math.floor(Math.max(0, nowMs - verdict.tickMs) / periodMs);
    // If the last run took longer than a period, the next one follows at once.
    const nextTickMs = verdict.tickMs + periodMs * (isFirst ? periods + 1 : Math.max(1, periods));
    const isEarly = verdict.isTriggered && verdict.passes !== true;
    const atMs = isEarly ? Math.max(nowMs, verdict.ranAtMs + TRIGGER_MS) : nextTickMs;
    verdict.timer?.cancel();
    verdict.timer = clock.setTimer(Math.max(0, atMs - nowMs), () => {
      verdict.timer = undefined;
      verdict.tickMs = atMs;
      verdict.ranAtMs = atMs;
      // Upstream syncs a pod again after its first readiness result, so a server gets an early second try.
      verdict.isTriggered = isFirst && isEarly;
      void this.#probe(probed, verdict)
        .catch((error: unknown) => logFailure(log, 'failed to run a probe', error))
        .then((continues) => {
          if (continues !== false) this.#schedule(probed, verdict);
        });
    });
  }

  /** Runs a probe once, if it applies. Returns whether the probe should run again. */
  async #probe(probed: Probed, verdict: Verdict): Promise<boolean> {
    const { id, pod, container, podIp } = probed;
    const { kind, spec } = verdict;
    const { runtime, clock, gates } = this.#options;
    const startMs = clock.now();
    if (probed.isTerminating === true && kind !== 'readiness') return false; // PROBE-2
    if (kind !== 'startup' && this.startup(id) !== 'passed') return true; // PROBE-1
    if (Math.max(0, startMs - probed.startedAtMs) < (spec.initialDelaySeconds ?? 0) * 1000) return true;
    const target = { runtime, clock, gates, containerId: id, container, podIp };
    const run = () => runProbe(spec, target, (spec.timeoutSeconds ?? 1) * 1000);
    const ageMs = startMs - probed.startedAtMs;
    let outcome = runtime.isHollow ? hollowProbe(pod, container.name, kind, ageMs) : await run();
    for (let tries = 1; tries < TRIES && outcome.isError === true; tries++) outcome = await run();
    if (probed.isStopped) return false;
    this.#record(probed, kind, outcome);
    if (outcome.isError === true) return true; // PROBE-4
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
    this.#options.workers.onProbeResult(pod.metadata.uid);
    // #endregion
    return kind === 'readiness' || (kind === 'liveness' && outcome.ok);
  }

  /** Records the outcome of one run in events and metrics. */
  #record({ pod, container }: Probed, kind: ProbeKind, { ok, output, isError, isWarning }: Outcome): void {
    const warn = (reason: string, what: string) =>
      this.#options.event(pod, 'Warning', reason, `${WORDS[kind]} probe ${what}: ${output}`, container.name);
    if (isError === true) return warn('Unhealthy', 'errored and resulted in unknown state');
    if (isWarning === true) warn('ProbeWarning', 'warning');
    if (!ok) warn('Unhealthy', 'failed');
    const { name, namespace = '', uid } = pod.metadata;
    if (!ok) this.#options.log.debug('probe failed', { pod: name, container: container.name, kind });
    this.#options.metrics.page('probes').add(PROBES, {
      container: container.name,
      namespace,
      pod: name,
      pod_uid: uid,
      probe_type: WORDS[kind],
      result: ok ? 'successful' : 'failed',
    });
  }

  #stop(probed: Probed): void {
    probed.isStopped = true;
    for (const verdict of probed.verdicts.values()) verdict.timer?.cancel();
    this.#probed.delete(probed.id);
    this.#pods.get(probed.pod.metadata.uid)?.containers.delete(probed);
  }
}
