import { setTimeout as delay } from 'node:timers/promises';
import { openLab } from '@kubelab/lab';
import { defineCommand, toggle } from '../command.ts';
import { endWithReader } from '../output.ts';
import { gatherView } from '../status/gather.ts';
import { COLOUR, PLAIN, renderView } from '../status/render.ts';
import { checkWatches } from '../status/watches.ts';

const REFRESH_MS = 500;
/** Checking the watches reads the log of every component, which is too expensive for each refresh. */
const CHECK_WATCHES_MS = 5000;
const HOME_AND_CLEAR = '\x1b[H\x1b[J';

export const status = defineCommand({
  usage: 'status [--watch] [--json]',
  summary:
    'Shows the state of each member, the leaders, the Raft term and index of etcd, and the pods on each node. ' +
    'It also names the components whose watches keep failing.',
  flags: {
    watch: toggle('keep updating until interrupted (-w)'),
    json: toggle(
      'print JSON: {name, driver, members: [{name, kind, state, role, term, index, pid, container}], ' +
        'problems, failingWatches, uncheckedWatches}',
    ),
  },
  async run({ flags }) {
    const palette = process.stdout.isTTY && process.env.NO_COLOR === undefined ? COLOUR : PLAIN;
    endWithReader();
    let last: { readonly atMs: number; readonly report: ReturnType<typeof checkWatches> } | undefined;
    const check: typeof checkWatches = (lab, states) => {
      if (last === undefined || performance.now() - last.atMs > CHECK_WATCHES_MS)
        last = { atMs: performance.now(), report: checkWatches(lab, states) };
      return last.report;
    };

    do {
      const view = await gatherView(await openLab(flags.name), check);
      const text = flags.json ? `${JSON.stringify(view.status)}\n` : renderView(view, palette);
      process.stdout.write(flags.watch && !flags.json ? `${HOME_AND_CLEAR}${text}` : text);
      if (flags.watch) await delay(REFRESH_MS);
    } while (flags.watch);
  },
});
