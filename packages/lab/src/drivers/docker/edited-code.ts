/** Copies a checkout's edited sources into a container, which is much faster than building a new image. */
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { CHECKOUT } from '../../main-file.ts';
import { run } from '../../run.ts';
import { sourcesHash } from '../bundle-members.ts';
import type { DriverLab } from '../driver.ts';
import type { DebugRequest } from '../edited-code.ts';
import { docker } from './engine.ts';

/** The copy goes into the cache folder, which is not carried over when a node's container is replaced. */
const COPY = `cd "$0" && tar -c --no-xattrs --exclude '*.test.ts' --exclude page \\
  package.json proto packages node_modules/@kubelab node_modules/raft-consensus | docker cp - "$1:/kubelab/.cache"`;

const marks = ({ folder }: DriverLab) => join(folder.images, 'edited-containers');

/** Reports whether a container runs other code than that of its image. */
export function hasEditedCode(lab: DriverLab, id: string): boolean {
  return pathExists(join(marks(lab), id));
}

/**
 * Makes the processes that start in this container run the checkout's sources, unless its image has the same.
 */
export async function copyEditedCode(lab: DriverLab, id: string, debug?: DebugRequest): Promise<void> {
  if (CHECKOUT === undefined) return;
  const bundles = `${id}:/kubelab/dist`;
  if (debug === undefined && !hasEditedCode(lab, id)) {
    if ((await docker('cp', `${bundles}/name`, '-')).includes(sourcesHash())) return;
  }

  await mkdir(marks(lab), { recursive: true });
  await writeFile(join(marks(lab), id), '');
  await run(['sh', '-c', COPY, CHECKOUT, id]);

  const scratch = await mkdtemp(join(tmpdir(), 'kubelab-edited-'));
  try {
    for (const [name, text] of Object.entries({
      edited: '.cache',
      'debug.json': JSON.stringify(debug ?? null),
    })) {
      await writeFile(join(scratch, name), text);
      await docker('cp', join(scratch, name), bundles);
    }
  } finally {
    await removeTree(scratch);
  }
}
