import { FIRST_READY } from '@kubelab/lab/saves';
import { defineCommand, toggle } from '../command.ts';
import { counted, nameFlag } from '../core/text.ts';
import { DISK_FULL, diskHint } from '../disk-errors.ts';
import { requireDefaultLab } from '../kubeconfig/selected-lab.ts';
import { RESET_MS, resetToSave } from '../operations/reset.ts';
import { saveNames } from '../suggestions.ts';
import { confirmLoss, exitOnInterrupt, terminalReporter, warn } from '../terminal.ts';
import { saveNameOf } from './save.ts';

const NOT_RESET = 'Nothing was reset; "--no-undo" resets the lab anyway.';

/**
 * The user is offered a reset without an undo if etcd is broken or the disk is full, because it can repair
 * both. After any other disk error, it would discard work that a second attempt can still save.
 */
async function onFailure(problem: string): Promise<void> {
  if (!DISK_FULL.test(problem) && (await diskHint(problem)) !== undefined)
    throw new Error(`${problem} ${NOT_RESET}`);
  await confirmLoss(problem, 'Reset anyway?', NOT_RESET);
}

export const reset = defineCommand({
  usage: 'reset [save]',
  summary:
    'Restores objects, volume data and nodes from a save, by default "first-ready". "kubelab reset before-reset" undoes it.',
  flags: {
    'no-undo': toggle('do not save the current state as "before-reset" first'),
    'restart-pods': toggle('also recreate the pods that have not changed'),
    wait: {
      type: 'duration',
      default: RESET_MS,
      description: 'how long to wait for nodes, and then for pods, to become Ready',
    },
  },
  words: [0, 1],
  suggest: [saveNames],
  async run({ flags, words, rest, isNamed }) {
    if (!isNamed) await requireDefaultLab();
    const name = saveNameOf([...words, ...rest]) ?? FIRST_READY;
    const startMs = performance.now();
    const command = (to: string) => `"kubelab reset ${to}${nameFlag(flags)}"`;
    const options = {
      save: name,
      restartsPods: flags['restart-pods'],
      waitMs: flags.wait,
      undo: flags['no-undo'] ? undefined : { onFailure, tell: warn },
      onStart: () => exitOnInterrupt(`the lab may be partly reset; run ${command(name)} to finish`),
      onRepair: warn,
    };
    const outcome = await resetToSave(flags.name, options, terminalReporter());
    const { objectCount, startedPodCount, volumeCount, contested, undo } = outcome;
    if (contested.length > 0) warn(`a client keeps changing ${JSON.stringify(contested.slice(0, 10))}`);
    const state = name === FIRST_READY ? 'when it first became ready' : `at "${name}"`;
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    const differed = `${counted(objectCount, 'object')} and ${counted(volumeCount, 'volume')} differed`;
    const counts = `${differed}, ${counted(startedPodCount, 'pod')} recreated`;
    process.stdout.write(`lab "${flags.name}" is as it was ${state} (${seconds} s): ${counts}\n`);
    if (undo !== undefined) warn(`To undo this reset, run ${command(undo)}.`);
  },
});
