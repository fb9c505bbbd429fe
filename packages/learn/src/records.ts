/**
 * The files that the CLI and the tutor process share. They store the learner's progress, the trusted lessons,
 * and the position in the current lesson. Each update reads and writes its file synchronously, so that
 * neither process overwrites the file with stale data.
 */
import { mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt, errorMessage, hasCode } from '@kubelab/component-base';
import { replaceFileSync } from '@kubelab/component-base/durable-files';
import { pathExists } from '@kubelab/component-base/path-exists';
import { decodeText } from '@kubelab/component-base/text';
import { type LabFolder, labHome } from '@kubelab/lab';
import { NO_PROGRESS, type Progress, PROGRESS_VERSION } from './core/progress.ts';

/** The position in the current lesson. It is stored in the lab's folder, and deleted with the lab. */
export interface Place {
  readonly version: 1;
  readonly folder: string;
  readonly round: string;
  readonly lacks: readonly string[];
  readonly pageIndex: number;
  /** The ID of the process that is preparing the current lesson page. */
  readonly preparingPid?: number | undefined;
  /** The furthest page whose scripts have run. It is absent until the learner goes back. */
  readonly reachedIndex?: number | undefined;
  /** Since when the time on this page has not been added to the progress. */
  readonly shownMs: number;
  /** The indexes of the pages that the learner has passed since last starting the lesson. */
  readonly passed: readonly number[];
  /** The output of the most recent check on this page. */
  readonly found: string;
  readonly helps: readonly string[];
}

/**
 * Returns the path of the progress file. It is outside the lab's folder, so that it survives `kubelab down`.
 */
export function progressFile(): string {
  return join(labHome(), 'lesson-progress.json');
}

export function readProgress(path = progressFile()): Progress {
  const progress = readJson(path, PROGRESS_VERSION) as Progress | undefined;
  if (progress !== undefined && (typeof progress.lessons !== 'object' || progress.lessons === null))
    throw damaged(path);
  return progress ?? NO_PROGRESS;
}

export function changeProgress(change: (progress: Progress) => Progress): void {
  writeJson(progressFile(), change(readProgress()));
}

/**
 * Maps the real path of each third-party lesson's folder to the drivers with which the user has agreed to run
 * it.
 */
export function readTrusted(): Readonly<Record<string, readonly string[]>> {
  const { folders } = (readJson(trustFile(), 1) ?? { folders: {} }) as { readonly folders?: unknown };
  if (typeof folders !== 'object' || folders === null || !Object.values(folders).every(Array.isArray))
    throw damaged(trustFile());
  return folders as Record<string, readonly string[]>;
}

export function addTrusted(folder: string, driver: string): void {
  const folders = readTrusted();
  const drivers = [...new Set([...(folders[folder] ?? []), driver])];
  writeJson(trustFile(), { version: 1, folders: { ...folders, [folder]: drivers } });
}

function trustFile(): string {
  return join(labHome(), 'trusted-lessons.json');
}

/** Returns the folder, inside the lab's folder, where the lesson player stores its files. */
export function playerFolder(folder: LabFolder): string {
  return folder.data('lesson');
}

export function readPlace(folder: LabFolder): Place | undefined {
  return readJson(join(playerFolder(folder), 'place.json'), 1) as Place | undefined;
}

/** With `undefined`, ends the lesson. Its position is set aside, because its files are still in the lab. */
export function writePlace(folder: LabFolder, place: Place | undefined): void {
  const path = join(playerFolder(folder), 'place.json');
  if (place !== undefined) writeJson(path, place);
  else if (pathExists(path)) renameSync(path, endedFile(folder));
}

/** If the lab has a learner's files, returns a name for a copy of them, such as `pods-0105-210359`. */
export function lastAttempt(folder: LabFolder): string | undefined {
  const place = readPlace(folder) ?? (readJson(endedFile(folder), 1) as Place | undefined);
  if (place === undefined) return undefined;

  const time = new Date(Number(place.round)).toISOString().slice(5, 19);
  return `${basename(place.folder).replaceAll(/[^\w.-]/g, '_')}-${time.replaceAll(/[-:]/g, '').replace('T', '-')}`;
}

/** Records that the lab no longer has the files of the lesson that was ended. */
export function forgetEnded(folder: LabFolder): void {
  rmSync(endedFile(folder), { force: true });
}

function endedFile(folder: LabFolder): string {
  return join(playerFolder(folder), 'ended.json');
}

export function isRunning(pid: number): boolean {
  // process.kill throws if the process has exited or belongs to another user.
  return attempt(() => process.kill(pid, 0)) ?? false;
}

function readJson(path: string, version: number): object | undefined {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return undefined;
    throw new Error(`cannot read ${path}: ${errorMessage(error)}`, { cause: error });
  }
  const text = decodeText(bytes, path);
  const value = attempt(() => JSON.parse(text) as { readonly version?: unknown } | null);
  if (value?.version === version) return value;
  throw typeof value?.version === 'number' && value.version > version
    ? new Error(`${path} was written by a newer version of kubelab, so it was not changed`)
    : damaged(path);
}

function damaged(path: string): Error {
  return new Error(`${path} is damaged: move or delete it to start over`);
}

function writeJson(path: string, value: object): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  try {
    replaceFileSync(path, `${JSON.stringify(value, undefined, 2)}\n`);
  } catch (error) {
    throw new Error(`cannot write ${path}: ${errorMessage(error)}`, { cause: error });
  }
}
