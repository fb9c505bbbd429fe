import { errorMessage, UsageError } from '@kubelab/component-base';
import { table } from '@kubelab/inspect/plain-text';
import { openLab } from '@kubelab/lab';
import { FIRST_READY, labSite, requireSaveName, type Save, SaveFolder } from '@kubelab/lab/saves';
import { defineCommand, toggle } from '../command.ts';
import { counted, nameFlag } from '../core/text.ts';
import { requireDefaultLab } from '../kubeconfig/selected-lab.ts';
import { createSave, deleteSave } from '../operations/saves.ts';
import { saveNames } from '../suggestions.ts';
import { confirmLoss, hasTerminal, tell, terminalReporter } from '../terminal.ts';

const NOT_SAVED = 'Nothing was saved; add "--yes" to replace it, or choose another name.';

export const PARTIAL = toggle('leave out the volumes that kubelab cannot copy, instead of failing');

export const save = defineCommand({
  usage: 'save <name>',
  summary: 'Saves the objects, volume data and list of nodes for "kubelab reset".',
  flags: {
    yes: toggle('replace a save of the same name without asking'),
    partial: PARTIAL,
  },
  words: [0, 1],
  suggest: [saveNames],
  async run({ flags, words, rest, isNamed }) {
    // Even a new save matters, because the user would rely on it for the lab that they work on.
    if (!isNamed) await requireDefaultLab();
    const name = saveNameOf([...words, ...rest]);
    if (name === undefined) throw new UsageError('an argument is missing', 'kubelab save <name>');
    const lab = await openLab(flags.name);
    const site = labSite(lab);
    requireSaveName(name);
    if (!flags.yes && (await site.saves.names()).includes(name))
      await confirmLoss(`This replaces the existing save "${name}".`, 'Continue?', NOT_SAVED);
    const { objects, volumes, nodes } = rowOf(await createSave(lab, name, terminalReporter(), flags.partial));
    const counts = `${counted(objects, 'object')}, ${counted(volumes, 'volume')} and ${counted(nodes, 'node')}`;
    tell(`saved ${counts}; "kubelab reset ${name}${nameFlag(lab.plan)}" restores this state`);
  },
});

export const saves = defineCommand({
  usage: 'saves [--json] [--delete name]',
  summary: "Lists the lab's saves from oldest to newest, or deletes one.",
  flags: {
    json: toggle('print JSON: [{name, madeAt, revision, objects, volumes, nodes, bytes}]'),
    delete: { type: 'string', suggest: [saveNames], description: 'delete the save with this name' },
  },
  async run({ flags, isNamed }) {
    if (!isNamed && flags.delete !== undefined) await requireDefaultLab();
    const lab = await openLab(flags.name);
    const folder = new SaveFolder(lab.folder.images);
    if (flags.delete !== undefined) {
      if (flags.delete === FIRST_READY && hasTerminal() && (await folder.names()).includes(FIRST_READY))
        await confirmLoss(
          `"${FIRST_READY}" cannot be recreated, and "kubelab reset" without a name needs it.`,
          'Delete it?',
        );
      await deleteSave(lab, flags.delete, terminalReporter());
      process.stdout.write(`save "${flags.delete}" deleted\n`);
      return;
    }
    const found: Save[] = [];
    for (const name of await folder.names())
      try {
        const one = await folder.read(name);
        found.push(one);
        await folder.checkSize(one);
      } catch (error) {
        process.stderr.write(`${errorMessage(error)}\n`);
      }
    const rows = found.toSorted((a, b) => a.madeAt.localeCompare(b.madeAt)).map(rowOf);
    const cells = rows.map(({ name, madeAt, objects, volumes, nodes, bytes }) =>
      [name, madeAt.replace(/\.\d+/, ''), objects, volumes, nodes, `${Math.ceil(bytes / 1000)} kB`].map(
        String,
      ),
    );
    if (flags.json) process.stdout.write(`${JSON.stringify(rows)}\n`);
    else if (rows.length === 0) tell('no saves: run "kubelab save NAME" to create one');
    else process.stdout.write(table([['NAME', 'MADE', 'OBJECTS', 'VOLUMES', 'NODES', 'SIZE'], ...cells]));
  },
});

function rowOf({ name, madeAt, revision, objectCount, volumes, folders = [], nodes, bytes }: Save) {
  const volumeCount = Object.values(volumes).flatMap((digests) => Object.keys(digests)).length;
  return {
    name,
    madeAt,
    revision,
    objects: objectCount,
    volumes: volumeCount + folders.length,
    nodes: Object.keys(nodes).length,
    bytes,
  };
}

/** Returns the save name from the arguments. The name may come before or after `--`. */
export function saveNameOf([name, surplus]: readonly string[]): string | undefined {
  if (surplus !== undefined) throw new UsageError(`unexpected argument "${surplus}"`);
  return name;
}
