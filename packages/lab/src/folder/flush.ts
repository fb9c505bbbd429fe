import { describeLab } from '../core/description.ts';
import { membersOf } from '../core/plan.ts';
import type { OpenLab } from '../open.ts';
import { tryRun } from '../run.ts';

/** Writes the file system with this folder to its disk. The `sync` of macOS ignores its words and writes all of them. */
export async function flushFolder(path: string): Promise<void> {
  await tryRun(['sync', '-f', path]);
}

/**
 * Puts on the disk what a command has made, so that a power cut does not leave empty files in its place. Whole file systems are written,
 * because engines do not sync the layers that they unpack, and would go on using the empty ones.
 */
export async function flushLab(lab: OpenLab): Promise<void> {
  const { hasContainers, keepsDataInVolumes } = describeLab(lab.plan);
  // Without containers there are no image layers to lose, and tests create such labs by the dozen.
  if (!hasContainers) return;
  await flushFolder(lab.folder.path);
  if (!keepsDataInVolumes) return;
  // All volumes are on the engine's own disk, so one node is enough.
  const states = await lab.driver.status(lab);
  const node = membersOf(lab.plan, 'node').find(({ name }) => states.get(name)?.state === 'running');
  if (node !== undefined)
    await tryRun(
      await lab.driver.shellCommand(lab, node, ['sync', '-f', lab.driver.pathsOf(lab, node).data]),
    );
}
