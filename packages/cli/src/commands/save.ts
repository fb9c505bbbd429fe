import { errorMessage, UsageError } from '@kubelab/component-base';
import { openLab } from '@kubelab/lab/open';
import { labSite } from '@kubelab/lab/saves/lab-site';
import { takeTurn } from '@kubelab/lab/saves/lock';
import { saveLab } from '@kubelab/lab/saves/save';
import { type Save, SaveFolder } from '@kubelab/lab/saves/save-folder';
import { asCalled } from '../as-called.ts';
import { nameFlag } from '../core/name-flag.ts';
import { table } from '../core/table.ts';
import { defineCommand } from './command.ts';

export const save = defineCommand({
  usage: 'save <name>',
  summary:
    'Keeps the objects, the files of claims and the list of nodes for "kubelab reset". It replaces a save of the same name.',
  flags: {},
  words: [0, 1],
  async run({ flags, words, rest }) {
    const [name] = [...words, ...rest];
    if (name === undefined) throw new UsageError('an argument is missing', 'kubelab save <name>');
    const lab = await openLab(flags.name);
    const { objects, volumes, nodes } = rowOf(await saveLab(labSite(lab), name, tellWaiting));
    const counts = `${counted(objects, 'object')}, ${counted(volumes, 'volume')} and ${counted(nodes, 'node')}`;
    process.stdout.write(
      asCalled(`saved ${counts}; "kubelab reset ${name}${nameFlag(lab.plan)}" goes back here\n`),
    );
    return 0;
  },
});

export const saves = defineCommand({
  usage: 'saves [--json] [--delete name]',
  summary: "Lists the lab's saves from the oldest to the newest, or deletes one.",
  flags: {
    json: {
      type: 'boolean',
      default: false,
      description: 'print JSON: [{name, madeAt, revision, objects, volumes, nodes, bytes}]',
    },
    delete: { type: 'string', description: 'delete the save of this name' },
  },
  async run({ flags }) {
    const folder = new SaveFolder((await openLab(flags.name)).folder.images);
    if (flags.delete !== undefined) {
      await using _turn = await takeTurn(folder.path, tellWaiting);
      await folder.delete(flags.delete);
      process.stdout.write(`save "${flags.delete}" deleted\n`);
      return 0;
    }
    const found: Save[] = [];
    for (const name of await folder.names())
      await folder.read(name).then(
        (one) => found.push(one),
        (error: unknown) => process.stderr.write(`${errorMessage(error)}\n`),
      );
    const rows = found.toSorted((a, b) => a.madeAt.localeCompare(b.madeAt)).map(rowOf);
    const cells = rows.map(({ name, madeAt, objects, volumes, nodes, bytes }) =>
      [name, madeAt.replace(/\.\d+/, ''), objects, volumes, nodes, `${Math.ceil(bytes / 1000)} kB`].map(
        String,
      ),
    );
    if (flags.json) process.stdout.write(`${JSON.stringify(rows)}\n`);
    else if (rows.length === 0) process.stdout.write(asCalled('no saves: "kubelab save NAME" makes one\n'));
    else process.stdout.write(table([['NAME', 'MADE', 'OBJECTS', 'VOLUMES', 'NODES', 'SIZE'], ...cells]));
    return 0;
  },
});

function rowOf({ name, madeAt, revision, objectCount, volumes, nodes, bytes }: Save) {
  const volumeCount = Object.values(volumes).flatMap((digests) => Object.keys(digests)).length;
  return {
    name,
    madeAt,
    revision,
    objects: objectCount,
    volumes: volumeCount,
    nodes: Object.keys(nodes).length,
    bytes,
  };
}

export function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? '' : 's'}`;
}

export function tellWaiting(): void {
  process.stderr.write('waiting for another save or reset of this lab\n');
}
