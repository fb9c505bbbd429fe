import { syncFileSystem } from '@kubelab/component-base/durable-files';
import { describeLab } from '../core/description.ts';
import { membersOf } from '../core/plan.ts';
import { failingWith, run } from '../run.ts';
import { NOT_RUNNING } from './docker/engine.ts';
import type { OpenLab } from './driver.ts';

/**
 * Flushes the lab's files to disk, so that a power failure does not leave empty files. This syncs whole file
 * systems, because container engines do not sync the image layers that they unpack. After a power failure, an
 * engine would keep using layers with empty files.
 */
export async function flushLab(lab: OpenLab): Promise<void> {
  const { hasContainers, keepsDataInVolumes } = describeLab(lab.plan);
  // Skip labs without containers. They have no image layers to lose, and flushing would slow down the many
  // tests that create such labs.
  if (!hasContainers) return;
  await syncFileSystem(lab.folder.path);
  if (!keepsDataInVolumes) return;
  // All volumes are on the same disk of the engine, so it is enough to run `sync` on one node.
  const states = await lab.driver.status(lab);
  const node = membersOf(lab.plan, 'node').find(({ name }) => states.get(name)?.state === 'running');
  if (node !== undefined)
    await run(
      await lab.driver.shellCommand(lab, node, ['sync', '-f', lab.driver.pathsOf(lab, node).data]),
    ).catch(failingWith(NOT_RUNNING));
}
