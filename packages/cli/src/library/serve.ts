/**
 * The process that runs the library's calls on one lab. It reads one call per line from stdin, and exits if a
 * call fails.
 */
import { createInterface } from 'node:readline';
import { openLab, operate, requireMembers } from '@kubelab/lab';
import { describeLab } from '@kubelab/lab/plan';
import { requireSaveName, SaveFolder } from '@kubelab/lab/saves';
import { labVariables } from '../commands/env.ts';
import { load } from '../commands/load.ts';
import { upForTests } from '../commands/up.ts';
import { downLab } from '../operations/down.ts';
import { resetToSave } from '../operations/reset.ts';
import { startAndAwait } from '../operations/restart.ts';
import { createSave } from '../operations/saves.ts';
import { stopMembers } from '../operations/stop.ts';
import { gatherView } from '../status/gather.ts';
import { terminalReporter, warn } from '../terminal.ts';

export type Calls = ReturnType<typeof callsOn>;

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'];
const INITIAL_SAVE = 'first-ready';
const UNNAMED_SAVE = 'unnamed';
const ignore = () => undefined;

function callsOn(name: string) {
  const report = terminalReporter();
  const find = async (member: string) => {
    const lab = await openLab(name);
    return [lab, requireMembers(lab.plan, [member])] as const;
  };
  return {
    // Run `up` and `load` through their CLI commands, because library users can pass command-line flags to
    // both. The library also exposes the output of `up`, through `onOutput`.
    up: (flags: readonly string[]) => upForTests.run(['--name', name, ...flags]),
    down: async () => void (await downLab({ name }, report)),
    env: async () => labVariables(await openLab(name)),
    status: async () => (await gatherView(await openLab(name))).status,
    kill: async (member: string) => operate(...(await find(member)), 'kill'),
    pause: async (member: string) => operate(...(await find(member)), 'pause'),
    resume: async (member: string) => operate(...(await find(member)), 'resume'),
    stop: async (member: string) => stopMembers(...(await find(member))),
    start: async (member: string) => startAndAwait(...(await find(member)), report),
    load: async (words: readonly string[]) => void (await load.run(['--name', name, ...words])),
    async crds(sources: readonly (string | object)[]) {
      const lab = await openLab(name);
      await (await import('./crds.ts')).installCrds(lab, sources);
      // A reset must keep the CRDs.
      if (describeLab(lab.plan).canBeSaved) await createSave(lab, UNNAMED_SAVE, report);
    },
    async save({ save = UNNAMED_SAVE }: { readonly save: string | undefined }) {
      requireSaveName(save);
      await createSave(await openLab(name), save, report);
    },
    async reset({
      save,
      restartsPods,
    }: {
      readonly save: string | undefined;
      readonly restartsPods: boolean;
    }) {
      const saves = await new SaveFolder((await openLab(name)).folder.images).names();
      const usual = saves.includes(UNNAMED_SAVE) ? UNNAMED_SAVE : INITIAL_SAVE;
      await resetToSave(name, { save: save ?? usual, restartsPods, onRepair: warn }, report);
    },
    async record(file: string) {
      const { recordLab } = await import('../operations/record.ts');
      await recordLab(await openLab(name), file);
    },
  };
}

export async function serveLibrary(name: string): Promise<number> {
  const calls = callsOn(name);
  for await (const line of createInterface({ input: process.stdin })) {
    for (const signal of SIGNALS) process.off(signal, ignore);
    const [call, argument] = JSON.parse(line) as [keyof Calls, unknown];
    const result = await calls[call](argument as never);
    // Ignore signals between calls. Ctrl+C reaches both the parent process and this one. This process must
    // stay alive, because the parent's signal handler may still send it a call.
    for (const signal of SIGNALS) process.on(signal, ignore);
    // The record separator distinguishes the result from other output (RFC 7464).
    process.stdout.write(`\x1e${JSON.stringify({ result })}\n`);
  }
  return 0;
}
