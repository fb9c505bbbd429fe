/**
 * Runs a whole crash test: searches for bugs on light labs, and then confirms the findings on upstream
 * Kubernetes.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, must, realClock } from '@kubelab/component-base';
import {
  Accepted,
  createSandbox,
  faultText,
  type Finding,
  type OperatorPod,
  planTrials,
  type Recorded,
  repeated,
  type Replay,
  Replayer,
  type Report,
  retargeted,
  Search,
  Session,
  type Shard,
  summaryOf,
  type TrialResult,
} from '@kubelab/crashtest';
import { warn } from '../terminal.ts';
import type { UpFlags } from '../up/flags.ts';
import { createPod, loadManifests } from './manifests/operator-pods.ts';
import { Progress } from './progress.ts';
import { keepEarlierReport, writeFinding } from './report-folder.ts';
import { ScratchLab } from './scratch-lab.ts';

export interface Crashtest {
  readonly subject: Omit<Replay, 'fault'>;
  /** The only fault to inject, for a replay. */
  readonly fault: Replay['fault'] | undefined;
  /** Whether to look only for write loops, in one run without faults. */
  readonly onlyLoops: boolean;
  readonly recorded: Recorded;
  readonly attempts: number;
  readonly shard: Shard | undefined;
  readonly jobs: number;
  /** The content of the `--accepted` file. */
  readonly accepted: string;
  readonly labName: string;
  /**
   * Selects the upstream Kubernetes binaries that are used to confirm findings. If undefined, the
   * confirmation step is skipped.
   */
  readonly upstream: UpFlags | undefined;
  readonly budgetMs: number | undefined;
  readonly timeoutMs: number;
  readonly reportFolder: string | undefined;
  readonly signal: AbortSignal;
  /**
   * Called with the report before the labs are removed. A canceled CI job has only a few seconds to save the
   * report, so it cannot wait for the cleanup.
   */
  onReport(report: Report): Promise<void>;
}

const JOBS_HINT =
  'With --jobs, copies of the operator and the workload run side by side, so they must not share ports or files. ' +
  'Tell them apart with $CRASHTEST_JOB, or use --shard on separate machines.';

/**
 * Runs the crash test. Once the trials have started, an interruption or an error results in a partial report
 * instead of an exception.
 */
export async function runCrashtest(test: Crashtest): Promise<Report> {
  const { subject, fault, shard, jobs, upstream, reportFolder, budgetMs, timeoutMs } = test;
  const { config, driver = 'hollow', settle: settleMs } = subject.options;
  const startMs = realClock.monotonic();
  const deadlineMs = startMs + (budgetMs ?? Infinity);
  const budget =
    budgetMs === undefined ? new AbortController().signal : AbortSignal.timeout(Math.ceil(budgetMs));
  const failure = new AbortController();
  const signal = AbortSignal.any([test.signal, failure.signal]);
  test.signal.addEventListener('abort', () => warn('Cleaning up'));
  const [notes, warnings]: [string[], string[]] = [[], []];
  let tell = warn;
  const manifests = await loadManifests(subject);
  await using lab = await ScratchLab.open(test.labName, jobs);
  const sandboxes = await Promise.all(
    Array.from({ length: jobs }, (_, job) =>
      createSandbox(join(lab.folder, `job-${job}`), { ...lab.env, CRASHTEST_JOB: String(job) }),
    ),
  );
  const sizes = config === undefined ? { nodes: 1, etcd: 1, apiservers: 1 } : {};

  function addWarning(line: string): void {
    if (warnings.includes(line)) return;
    warnings.push(line);
    tell(`Warning: ${line}`);
  }

  using podStack = new DisposableStack();
  const pods: OperatorPod[] = [];
  const podOptions = { driver, hostNetwork: subject.manifests?.hostNetwork, jobs, signal, warn: addWarning };
  if (manifests !== undefined)
    for (const job of sandboxes.keys())
      pods.push(
        await createPod(
          { ...podOptions, manifests, folder: join(lab.folder, `job-${job}`, 'pod') },
          podStack,
        ),
      );

  async function record(job: number): Promise<string | undefined> {
    const file = join(lab.folder, `recording-${job}.html`);
    try {
      await lab.record(file, job);
      return await readFile(file, 'utf8');
    } catch (error) {
      tell(`No recording: ${errorMessage(error)}`);
      return undefined;
    }
  }

  function createSessions(stack: DisposableStack, isUpstream: boolean, count: number): Session[] {
    const light = count === 1 ? 'a light lab' : `${count} light labs`;
    warn(`Starting ${isUpstream ? 'real Kubernetes, which is recreated for each run' : light}`);
    const own = isUpstream ? { ...upstream, ...sizes, timings: 'light' } : { light: true };
    return sandboxes.slice(0, count).map((sandbox, job) => {
      const cluster = lab.cluster({ driver, config, ...own }, !isUpstream, signal, job);
      const output = {
        tell: (line: string) => tell(count === 1 ? line : `Job ${job}: ${line}`),
        // Only the first job reports warnings, because the others would repeat them with different
        // timestamps.
        warn: job === 0 ? addWarning : () => undefined,
        record: reportFolder === undefined ? undefined : () => record(job),
      };
      return stack.use(
        new Session({ subject, cluster, sandbox, pod: pods[job], settleMs, timeoutMs, signal, ...output }),
      );
    });
  }

  /**
   * Opens a session for each parallel job. Each job does its own baseline runs (runs without faults), because
   * certificates and UIDs differ between labs.
   */
  async function openSessions(stack: DisposableStack, isUpstream: boolean, count: number) {
    const sessions = createSessions(stack, isUpstream, count);
    const hint = manifests === undefined ? `\n${JOBS_HINT}` : '';
    const [baseline] = await Promise.all(
      sessions.map((session) =>
        session
          .learn()
          .catch((error: unknown) =>
            failure.abort(count === 1 ? error : new Error(`${errorMessage(error)}${hint}`)),
          ),
      ),
    );
    if (baseline === undefined || signal.aborted) throw signal.reason;
    return { sessions, baseline };
  }

  const confirms = upstream !== undefined;
  const replaysUpstream = fault !== undefined && confirms;
  async function explore(): Promise<Omit<Report, 'notes' | 'warnings' | 'durationMs'>> {
    using stack = new DisposableStack();
    const { sessions, baseline } = await openSessions(stack, replaysUpstream, jobs);
    const plan = fault === undefined ? planTrials(baseline, shard) : undefined;
    const faults = plan?.faults ?? [];
    notes.push(...(plan?.notes ?? []));
    const earlier = reportFolder && (await keepEarlierReport(reportFolder, fault !== undefined));
    if (earlier) warn(`The earlier report was moved to ${earlier}`);
    const progress = stack.use(
      new Progress(plan === undefined ? test.attempts : faults.length, jobs, deadlineMs),
    );
    tell = (line) => progress.tell(line);
    stack.defer(() => void (tell = warn));
    const { generalize } = baseline;
    const options = {
      generalize,
      accepted: new Accepted(test.accepted, generalize),
      budget,
      signal,
      onTrial: (trial: TrialResult) => progress.add(trial),
      async onStep(step: string, finding: Finding) {
        tell(`${step}: ${summaryOf(finding)}`);
        if (step !== 'Found') return;
        progress.findingCount++;
        if (replaysUpstream) finding.upstream = 'confirmed';
        if (reportFolder !== undefined) await writeFinding(reportFolder, 'finding', finding, subject);
      },
    };
    const { recorded, attempts } = test;
    const replayed = fault && retargeted(fault, baseline);
    if (replayed && faultText(replayed) !== faultText(fault))
      addWarning(
        `the recorded change no longer occurs, so the fault was moved to a similar one: ${faultText(replayed)}`,
      );
    const search =
      replayed === undefined
        ? new Search({ ...options, sessions, faults, deadlineMs })
        : new Replayer({ ...options, session: must(sessions[0]), fault: replayed, recorded, attempts });
    const stopped = await search.run().then(() => undefined, whyStopped);
    return { ...search.result(), plan, shard, stopped };
  }

  async function findLoops(): ReturnType<typeof explore> {
    using stack = new DisposableStack();
    const loops = await must(createSessions(stack, confirms, 1)[0]).loops();
    const earlier = reportFolder && (await keepEarlierReport(reportFolder, false));
    if (earlier) warn(`The earlier report was moved to ${earlier}`);
    return { findings: [], intermittent: [], trials: [], loops };
  }

  async function confirm(findings: readonly Finding[]): Promise<void> {
    using stack = new DisposableStack();
    for (const session of (await openSessions(stack, true, 1)).sessions)
      for (const [index, finding] of findings.entries()) {
        warn(`Confirming finding ${index + 1} of ${findings.length}`);
        const { symptoms, wasInjected } = await session.trial(finding.fault, 'patient', signal);
        finding.upstream =
          wasInjected && repeated(finding.symptoms, symptoms).length > 0 ? 'confirmed' : 'not confirmed';
      }
  }

  function whyStopped(error: unknown): string {
    return test.signal.aborted ? `interrupted by ${String(test.signal.reason)}` : errorMessage(error);
  }

  const result = await (test.onlyLoops ? findLoops() : explore());
  let { stopped } = result;
  if (confirms && !replaysUpstream && result.findings.length > 0 && stopped === undefined)
    await confirm(result.findings).catch((error: unknown) => {
      if (test.signal.aborted) stopped = whyStopped(error);
      else notes.push(`confirmation on real Kubernetes: ${errorMessage(error)}`);
    });
  const report = {
    ...result,
    notes,
    warnings,
    stopped,
    durationMs: Math.round(realClock.monotonic() - startMs),
  };
  await test.onReport(report);
  return report;
}
