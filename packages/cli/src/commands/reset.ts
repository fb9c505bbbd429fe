import { UsageError } from '@kubelab/component-base';
import { openLab } from '@kubelab/lab';
import { FIRST_READY, labSite, resetLab, takeTurn } from '@kubelab/lab/saves';
import { asCalled } from '../as-called.ts';
import { saveNames } from '../completion/suggestions.ts';
import { nameFlag } from '../core/name-flag.ts';
import { confirmLoss } from '../saves/confirm.ts';
import { tellIfInterrupted } from '../up/interrupt.ts';
import { defineCommand, toggle } from './command.ts';
import { counted, saveNameOf, tellWaiting } from './save.ts';

export const reset = defineCommand({
  usage: 'reset [save]',
  summary:
    'Restores objects, volume data and nodes from a save, by default "first-ready". "kubelab reset before-reset" undoes it.',
  flags: {
    'no-undo': toggle('do not save the current state as "before-reset" first'),
    'restart-pods': toggle('also recreate the pods that have not changed'),
    wait: {
      type: 'duration',
      default: 180_000,
      description: 'how long to wait for nodes, and then for pods, to become Ready',
    },
  },
  words: [0, 1],
  suggest: [saveNames],
  async run({ flags, words, rest }) {
    const name = saveNameOf([...words, ...rest]) ?? FIRST_READY;
    if (name === '')
      throw new UsageError(
        'the save name is empty',
        `to return to the initial state, run "kubelab reset ${FIRST_READY}"`,
      );
    const startMs = performance.now();
    const { saves } = labSite(await openLab(flags.name));
    await using _turn = await takeTurn(saves.path, tellWaiting);
    // The reset that had its turn before may have changed the plan.
    const lab = await openLab(flags.name);
    const save = await saves.read(name);
    const tell = (line: string) => process.stderr.write(`${line}\n`);
    const command = (to: string) => `"kubelab reset ${to}${nameFlag(lab.plan)}"`;
    const left = `the lab may be partly reset, with its controllers down; run ${command(name)} to finish`;
    const onFailure = (problem: string) => confirmLoss(problem, 'Reset anyway?');
    const { objectCount, startedPodCount, volumeCount, contested, undo } = await tellIfInterrupted(left, () =>
      resetLab(lab, save, {
        restartsPods: flags['restart-pods'],
        waitMs: flags.wait,
        tell,
        undo: flags['no-undo'] ? undefined : { onFailure, tell },
      }),
    );
    if (contested.length > 0) tell(`a client keeps changing ${JSON.stringify(contested.slice(0, 10))}`);
    const state = name === FIRST_READY ? 'when it first became ready' : `at "${name}"`;
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    const differed = `${counted(objectCount, 'object')} and ${counted(volumeCount, 'volume')} differed`;
    const counts = `${differed}, ${counted(startedPodCount, 'pod')} recreated`;
    process.stdout.write(`lab "${lab.plan.name}" is as it was ${state} (${seconds} s): ${counts}\n`);
    if (undo !== undefined) tell(asCalled(`To undo this reset, run ${command(undo)}.`));
    return 0;
  },
});
