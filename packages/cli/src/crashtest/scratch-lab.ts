/** The temporary labs of a crash test, one for each job. */
import { join } from 'node:path';
import { errorMessage, UsageError } from '@kubelab/component-base';
import type { Cluster } from '@kubelab/crashtest';
import { LabFolder, openLab } from '@kubelab/lab';
import { shieldChildren } from '@kubelab/lab/processes';
import { LabRemover } from '../lab-remover.ts';
import { downLab } from '../operations/down.ts';
import { recordLab } from '../operations/record.ts';
import { resetToSave } from '../operations/reset.ts';
import { createSave } from '../operations/saves.ts';
import { upLab } from '../operations/up.ts';
import { type Reporter, SILENT } from '../reporter.ts';
import { THIS_COMMAND } from '../this-command.ts';
import type { UpFlags } from '../up/flags.ts';
import { readConfigFile } from '../up/config-file.ts';
import { temporaryLabFolder } from '../user-folders.ts';

const SAVE = 'after-setup';

export class ScratchLab implements AsyncDisposable {
  /** A temporary folder, which is removed with the lab. */
  readonly folder: string;
  readonly env: NodeJS.ProcessEnv;
  readonly #names: readonly string[];
  readonly #remover;
  readonly #shield = shieldChildren();
  readonly #existing = new Set<string>();

  static async open(name: string, jobs = 1): Promise<ScratchLab> {
    // Validate the names first, so that an invalid name leaves nothing to clean up.
    const names = Array.from(
      { length: jobs },
      (_, job) => new LabFolder(job === 0 ? name : `${name}-${job}`).name,
    );
    return new ScratchLab(names, await temporaryLabFolder('kubelab-crashtest-'));
  }

  private constructor(names: readonly string[], folder: string) {
    this.folder = folder;
    this.env = { ...process.env, KUBELAB_HOME: join(folder, 'labs') };
    this.#names = names;
    // From here on, this process and the lab's processes cannot reach the user's labs or kubeconfig.
    Object.assign(process.env, this.env, { KUBECONFIG: join(folder, 'none') });
    this.#remover = new LabRemover({
      command: THIS_COMMAND,
      names,
      folder,
      env: process.env,
      stderr: 'inherit',
    });
  }

  /**
   * Returns a Cluster backed by a lab that `up` creates with `settings`. If `canReset` is false, the lab is
   * recreated for each run. `signal` aborts the lab's startup.
   */
  cluster(settings: UpFlags, canReset: boolean, signal: AbortSignal, job = 0): Cluster {
    const name = this.#names[job] ?? '';
    const up = async (report: Reporter) =>
      upLab(
        { name, settings, isForTests: true, config: await readConfigFile(settings.config) },
        stoppingAt(signal, report),
      );
    const save = async () =>
      void (await quietly('save', async (report) => createSave(await openLab(name), SAVE, report)));
    const reset = async () => void (await resetToSave(name, { save: SAVE }, SILENT));
    return {
      create: async () => {
        if (this.#existing.has(name)) await quietly('down', (report) => downLab({ name }, report));
        this.#existing.add(name);
        return (await quietly('up', up)).lab.folder.kubeconfig;
      },
      saves: canReset ? { save, reset } : undefined,
    };
  }

  async record(file: string, job = 0): Promise<void> {
    await quietly('record', async () => recordLab(await openLab(this.#names[job] ?? ''), file));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#shield[Symbol.dispose]();
    await this.#remover.removeNow();
  }
}

/**
 * Wraps the reporter so that `signal` is only checked between startup steps, and never interrupts a step.
 * This ensures that nothing is still being created when the lab is removed.
 */
function stoppingAt(signal: AbortSignal, report: Reporter): Reporter {
  return {
    ...report,
    async runSteps(steps, plan) {
      for (const step of steps) {
        signal.throwIfAborted();
        await report.runSteps([step], plan);
      }
    },
  };
}

/**
 * Runs an operation without showing its progress. If it fails, the error includes its warnings and its hint.
 */
async function quietly<T>(what: string, operation: (report: Reporter) => Promise<T>): Promise<T> {
  const lines: string[] = [];
  try {
    return await operation({ ...SILENT, warn: (line) => void lines.push(line) });
  } catch (cause) {
    lines.push(errorMessage(cause));
    if (cause instanceof UsageError && cause.hint !== undefined) lines.push(`Hint: ${cause.hint}`);
    throw new Error(`"${what}" failed: ${lines.join('\n').trim()}`, { cause });
  }
}
