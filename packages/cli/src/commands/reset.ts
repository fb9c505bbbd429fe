import { openLab } from '@kubelab/lab/open';
import { labSite } from '@kubelab/lab/saves/lab-site';
import { takeTurn } from '@kubelab/lab/saves/lock';
import { FIRST_READY } from '@kubelab/lab/saves/save-folder';
import { nameFlag } from '../core/name-flag.ts';
import { resetLab } from '../saves/reset-lab.ts';
import { tellIfInterrupted } from '../up/interrupt.ts';
import { defineCommand } from './command.ts';
import { counted, tellWaiting } from './save.ts';

export const reset = defineCommand({
  usage: 'reset [save]',
  summary:
    'Puts objects, files of claims and nodes back as they were saved, or as they were when the lab was first ready. All members run again.',
  flags: {
    'restart-pods': {
      type: 'boolean',
      default: false,
      description: 'start the pods again that are unchanged, too',
    },
    wait: {
      type: 'duration',
      default: 180_000,
      description: 'how long nodes and pods may each take to be Ready again',
    },
  },
  words: [0, 1],
  async run({ flags, words, rest }) {
    const [name = FIRST_READY] = [...words, ...rest];
    const startMs = performance.now();
    const { saves } = labSite(await openLab(flags.name));
    await using _turn = await takeTurn(saves.path, tellWaiting);
    // The reset that had its turn before may have changed the plan.
    const lab = await openLab(flags.name);
    const save = await saves.read(name);
    const tell = (line: string) => process.stderr.write(`${line}\n`);
    const left = `the lab is half put back, and its controllers may be down; "kubelab reset ${name}${nameFlag(lab.plan)}" finishes it`;
    const { objectCount, startedPodCount, volumeCount, contested } = await tellIfInterrupted(left, () =>
      resetLab(lab, save, { restartsPods: flags['restart-pods'], waitMs: flags.wait, tell }),
    );
    if (contested.length > 0) tell(`a client keeps changing ${JSON.stringify(contested.slice(0, 10))}`);
    const state = name === FIRST_READY ? 'when first ready' : `at "${name}"`;
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    const differed = `${counted(objectCount, 'object')} and ${counted(volumeCount, 'volume')} differed`;
    const counts = `${differed}, ${counted(startedPodCount, 'pod')} made again`;
    process.stdout.write(`lab "${lab.plan.name}" is as it was ${state} (${seconds} s): ${counts}\n`);
    return 0;
  },
});
