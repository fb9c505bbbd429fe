/** A whole crash test: the search on a light lab, and the confirmation on real Kubernetes. */
import { join } from 'node:path';
import { errorMessage } from '@kubelab/component-base';
import {
  createSandbox,
  type Finding,
  planTrials,
  repeated,
  type Replay,
  type Report,
  search,
  Session,
  summaryOf,
} from '@kubelab/crashtest';
import { warn } from '../terminal.ts';
import type { UpFlags } from '../up/flags.ts';
import { Progress } from './progress.ts';
import { clearReport, writeFinding } from './report-folder.ts';
import { ScratchLab } from './scratch-lab.ts';

export interface Crashtest {
  readonly subject: Omit<Replay, 'fault'>;
  /** The only fault to inject, for a replay. */
  readonly fault: Replay['fault'] | undefined;
  readonly labName: string;
  /** Selects the upstream binaries on which findings are confirmed. Without it, findings are not confirmed. */
  readonly upstream: UpFlags | undefined;
  readonly budgetMs: number | undefined;
  readonly timeoutMs: number;
  readonly reportFolder: string | undefined;
  readonly signal: AbortSignal;
}

export async function runCrashtest(test: Crashtest): Promise<Report> {
  const { subject, upstream, reportFolder, timeoutMs, signal } = test;
  const { config, driver = 'hollow', settle: settleMs } = subject.options;
  const startMs = performance.now();
  const budget =
    test.budgetMs === undefined
      ? new AbortController().signal
      : AbortSignal.timeout(Math.ceil(test.budgetMs));
  signal.addEventListener('abort', () => warn('Cleaning up'));
  await using lab = await ScratchLab.open(test.labName);
  const sandbox = await createSandbox(lab.folder, lab.env);
  const sizes = config === undefined ? { nodes: 1, etcd: 1, apiservers: 1 } : {};
  const openSession = (isUpstream: boolean) => {
    warn(isUpstream ? 'Starting real Kubernetes, which is recreated for each run' : 'Starting a light lab');
    const own = isUpstream ? { ...upstream, ...sizes, timings: 'light' } : { light: true };
    const cluster = lab.cluster({ driver, config, ...own }, !isUpstream, signal);
    return new Session({ subject, cluster, sandbox, settleMs, timeoutMs, signal });
  };

  const confirms = upstream !== undefined;
  const replaysUpstream = test.fault !== undefined && confirms;
  async function explore(): Promise<Omit<Report, 'durationMs'>> {
    using session = openSession(replaysUpstream);
    const baseline = await session.learn(warn);
    const { faults, notes } =
      test.fault === undefined ? planTrials(baseline) : { faults: [test.fault], notes: [] };
    if (reportFolder !== undefined) await clearReport(reportFolder);
    using progress = new Progress(faults.length, startMs + (test.budgetMs ?? Infinity));
    const onFinding = async (finding: Finding, number: number) => {
      if (replaysUpstream) finding.upstream = 'confirmed';
      progress.tell(`Found: ${summaryOf(finding)}`);
      if (reportFolder === undefined) return;
      const own = await writeFinding(reportFolder, finding, number, subject);
      await lab
        .record(join(own, 'recording.html'))
        .catch((error: unknown) => progress.tell(`No recording: ${errorMessage(error)}`));
    };
    const onTrial = progress.add.bind(progress);
    return { ...(await search({ session, baseline, faults, budget, signal, onTrial, onFinding })), notes };
  }

  async function confirm(findings: readonly Finding[]): Promise<void> {
    using session = openSession(true);
    const baseline = await session.learn(warn);
    for (const [index, finding] of findings.entries()) {
      warn(`Confirming finding ${index + 1} of ${findings.length}`);
      const { symptoms, wasInjected } = await session.trial(baseline, finding.fault, 'patient', signal);
      finding.upstream =
        wasInjected && repeated(finding.symptoms, symptoms).length > 0 ? 'confirmed' : 'not confirmed';
    }
  }

  const result = await explore();
  const notes = [...result.notes];
  if (confirms && !replaysUpstream && result.findings.length > 0)
    await confirm(result.findings).catch((error: unknown) => {
      signal.throwIfAborted();
      notes.push(`confirmation on real Kubernetes: ${errorMessage(error)}`);
    });
  return { ...result, notes, durationMs: Math.round(performance.now() - startMs) };
}
