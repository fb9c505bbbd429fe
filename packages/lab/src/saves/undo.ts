/**
 * Saves the current state as `before-reset`, so that a reset can be undone.
 *
 * RESET-5: `before-reset` is never overwritten with the state left by an unfinished reset. When the user
 * undoes a reset, `before-reset` is kept until the undo has finished, because an interrupted undo must be run
 * again.
 */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, expecting, ifMissing } from '@kubelab/component-base';
import { syncFolder } from '@kubelab/component-base/durable-files';
import { isSystemError } from '../files.ts';
import { requireTurnKept } from '../lock.ts';
import { type SavedFolder, uncopiedIn } from './copy-data.ts';
import { declaredPaths } from './core/data-folders.ts';
import { losesWork } from './core/differences.ts';
import type { Objects } from './core/objects.ts';
import { dataObjects, describeVolume } from './core/volume-users.ts';
import { userFoldersOf } from './lab-data.ts';
import { readState, writeState } from './save.ts';
import { BEFORE_RESET, type SaveFolder } from './save-folder.ts';
import type { Site } from './site.ts';

export interface UndoOptions {
  /** Called with the reason if the state cannot be saved. The reset continues unless it throws. */
  readonly onFailure: (problem: string) => Promise<void>;
  /**
   * Called to tell the user which save holds the state from before the reset. This happens if the usual save
   * name (`BEFORE_RESET`) could not be used, or if the reset fails.
   */
  readonly tell: (line: string) => void;
}

export interface Target {
  /** The name of the save to restore. Absent if the reset restores a past revision instead. */
  readonly name?: string;
  readonly objects: Objects;
  readonly folders?: readonly SavedFolder[] | undefined;
  /** Whether the reset changes more than API objects, namely volume data or the list of nodes. */
  readonly changesMore: boolean;
  /** The nodes that the reset removes. */
  readonly discarded?: readonly string[];
}

/**
 * A marker file that exists until a reset has finished. During an undo, the file contains the name of the
 * save that will replace the `before-reset` save.
 */
const UNFINISHED = '.unfinished';

/**
 * Saves the current state and then runs a reset. Without `options`, nothing is saved. The result's `undo` is
 * the name of the undo save, if one was created.
 */
export async function withUndo<T>(
  site: Site,
  target: Target,
  options: UndoOptions | undefined,
  reset: () => Promise<T>,
): Promise<T & { readonly undo: string | undefined }> {
  const { saves } = site;
  const mark = join(saves.path, UNFINISHED);
  const unfinished = await readFile(mark, 'utf8').catch(ifMissing);
  const earlier = await saves.read(BEFORE_RESET).catch((error: unknown) => {
    // A save that is missing or damaged need not be kept, but one that could not be read may be intact.
    if (isSystemError(error)) throw error;
    return undefined;
  });
  const isUndoing = target.name === BEFORE_RESET && earlier?.isUndo === true;
  let whyKept: string | undefined;
  if (earlier !== undefined && earlier.isUndo !== true) whyKept = `You saved "${BEFORE_RESET}" yourself`;
  else if (earlier !== undefined && unfinished !== undefined) whyKept = 'The previous reset did not finish';

  let undo: string | undefined;
  try {
    const name = isUndoing || whyKept !== undefined ? await spareName(saves) : BEFORE_RESET;
    if (options !== undefined && (await saveIfDifferent(site, target, name))) undo = name;
  } catch (error) {
    const older =
      earlier === undefined ? '' : ` "${BEFORE_RESET}" holds an older state, from ${earlier.madeAt}.`;
    await options?.onFailure(
      `The current state cannot be saved, so this reset cannot be undone: ${errorMessage(error)}.${older}`,
    );
  }
  if (undo !== undefined && whyKept !== undefined)
    options?.tell(
      `${whyKept}, so the save "${BEFORE_RESET}" is kept. The current state is saved as "${undo}".`,
    );

  await requireTurnKept(saves.path);
  const successor = isUndoing ? (unfinished ?? undo ?? '') : '';
  // If the disk is full, the marker file is created but stays empty. Its existence is enough to keep the undo
  // save from being overwritten.
  if (successor !== unfinished)
    await writeFile(mark, successor, { flush: true })
      .then(() => syncFolder(saves.path))
      .catch(expecting('ENOSPC', 'EDQUOT'));
  const outcome = await reset().catch((error: unknown) => {
    if (undo !== undefined) options?.tell(`The reset failed. The state before it is saved as "${undo}".`);
    throw error;
  });
  await requireTurnKept(saves.path);
  await rm(mark, { force: true });
  await syncFolder(saves.path);
  if (!(await saves.names()).includes(successor)) return { ...outcome, undo };
  await saves.rename(successor, BEFORE_RESET);
  return { ...outcome, undo: BEFORE_RESET };
}

async function saveIfDifferent(site: Site, target: Target, name: string): Promise<boolean> {
  const state = await readState(site);
  const nodes = new Set(Object.keys(state.nodes));
  if (!target.changesMore && !losesWork(target.objects, state.objects, nodes)) return false;

  // A reset does not change the volumes that cannot be copied, unless it removes their node.
  const places = await site.places();
  const discarded = places.filter((place) => target.discarded?.includes(place.name));
  const lost = uncopiedIn(discarded, dataObjects(state.objects)).map(describeVolume);
  if (lost.length > 0) throw new Error(`kubelab cannot copy the data of these volumes: ${lost.join(', ')}`);

  // The reset overwrites the target's folders, even if no current object or record names them.
  const others = [
    ...declaredPaths(dataObjects(target.objects)),
    ...(target.folders ?? []),
    ...discarded.flatMap((place) => userFoldersOf(place.name)),
  ];
  await writeState(site, { ...state, name, isUndo: true }, places, others);
  return true;
}

async function spareName(saves: SaveFolder): Promise<string> {
  const taken = await saves.names();
  for (let number = 2; ; number++)
    if (!taken.includes(`${BEFORE_RESET}-${number}`)) return `${BEFORE_RESET}-${number}`;
}
