import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { resolve as resolvePath } from 'node:path';
import { harmless } from '@kubelab/component-base/errors';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { temporaryLabFolder } from '../user-folders.ts';
import { COMMAND, LabRunner } from './processes.ts';
import type { Lab, LabHandle, LabOptions, LabStatus, SharedLab } from './types.ts';

export type { Lab, LabHandle, LabMember, LabOptions, LabStatus, SharedLab } from './types.ts';

/** The file to record each running lab to. */
const recordings = new Map<LabRunner, string>();
const RECORD_MS = 300_000;
/** True once the exit listener is installed. All labs in the process share one listener. */
let watchesExit = false;

/** Starts a lab, and resolves when its nodes are Ready and DNS responds. */
export async function createLab(options: LabOptions = {}): Promise<Lab> {
  const { signal } = options;
  signal?.throwIfAborted();
  const name = options.name ?? `test-${randomBytes(4).toString('hex')}`;
  const home = options.home ?? (await temporaryLabFolder('kubelab-'));
  const runner = new LabRunner(name, home, options.home === undefined ? 'lab and home' : 'lab');
  let isEnding = false;
  const down = async (): Promise<void> => {
    if (isEnding) return;
    isEnding = true;
    const file = recordings.get(runner);
    // Only warn if recording fails, so that the cleanup still runs and a test's real failure is not hidden.
    if (file !== undefined)
      await runner.call('record', file).catch((error: Error) => process.emitWarning(error.message));
    recordings.delete(runner);

    await runner.call('down');
    if (options.home === undefined) await removeTree(home);
  };
  if (options.record) recordAtExit(runner, resolvePath(options.record));
  try {
    const { images = [], crds = [], onOutput } = options;
    await runner.call('up', flagsOf(options), { onOutput, signal });
    if (images.length > 0) await runner.call('load', images, { signal });
    if (crds.length > 0) await runner.call('crds', crds, { signal });
    return { ...(await sharedLab(runner, signal)), down, [Symbol.asyncDispose]: down };
  } catch (error) {
    await down().catch(harmless('the caller needs the startup error'));
    throw error;
  }
}

/** Connects to a lab that another process has created, and leaves its removal to that process. */
export function attachLab({ name, home }: LabHandle): Promise<SharedLab> {
  return sharedLab(new LabRunner(name, home, 'nothing'));
}

async function sharedLab(runner: LabRunner, signal?: AbortSignal): Promise<SharedLab> {
  const { name, home } = runner;
  const env = await runner.call('env', undefined, { signal });
  return {
    name,
    handle: { name, home },
    kubeconfig: env.KUBECONFIG,
    env,
    kubelab: (...words) => runner.command(words),
    load: (...images) => runner.call('load', images),
    kill: (member) => runner.call('kill', member),
    stop: (member) => runner.call('stop', member),
    start: (member) => runner.call('start', member),
    pause: (member) => runner.call('pause', member),
    resume: (member) => runner.call('resume', member),
    save: (save) => runner.call('save', { save }),
    reset: (save, { restartPods = false } = {}) => runner.call('reset', { save, restartsPods: restartPods }),
    status: () => runner.call('status') as Promise<LabStatus>,
  };
}

function flagsOf(options: LabOptions): string[] {
  const { driver, light, nodes, etcd, apiservers, timings, config, flags = [] } = options;
  const hasFile = config !== undefined;
  // Defaults must not override the settings in a configuration file.
  const values = {
    config,
    driver,
    light,
    timings,
    nodes: nodes ?? (hasFile ? undefined : 1),
    etcd: etcd ?? (hasFile ? undefined : 1),
    apiservers: apiservers ?? (hasFile ? undefined : 1),
  };
  const given = Object.entries(values).filter(([, value]) => value !== undefined);
  return [...given.map(([name, value]) => `--${name}=${value}`), ...flags];
}

/**
 * Records synchronously, because an exit handler cannot wait, and CI collects the file as soon as the process
 * exits.
 */
function recordAtExit(runner: LabRunner, file: string): void {
  recordings.set(runner, file);
  if (watchesExit) return;

  watchesExit = true;
  process.on('exit', () => {
    for (const [{ name, env }, path] of recordings)
      spawnSync(COMMAND, ['record', path, '--name', name], {
        env,
        stdio: ['ignore', 2, 2],
        timeout: RECORD_MS,
      });
  });
}
