/**
 * File operations whose result survives a power failure once they return.
 *
 * That takes two syncs: one of the file, for its content, and one of its folder, for its name. A new file
 * that is renamed without the first is often empty after a power failure.
 */
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { mkdir, open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';
import { errorMessage, expecting, harmless, ifMissing, naming } from './errors.ts';
import { realRandom } from './real-random.ts';

type Content = string | Uint8Array | AsyncIterable<string | Uint8Array>;

/** Some shared file systems cannot sync a folder, and a folder may be writable without being readable. */
const ifUnsyncable = expecting('EINVAL', 'ENOTSUP', 'ENOSYS', 'EBADF', 'EACCES');

const draftOf = (path: string) => `${path}.${realRandom.uuid()}.new`;

/** For a temporary file that an interrupted `replaceFile` left behind, returns the name of its target. */
export function targetOfDraft(name: string): string {
  // Early releases did not add a UUID.
  return name.replace(/(\.[\da-f-]{36}|(?<=\.json))\.new$/, '');
}

/**
 * Creates or replaces a file atomically and durably. A crash, a full disk or a stream that fails leaves the
 * old content. Of concurrent writers, the last one wins.
 *
 * `isDurable: false` skips the syncs, for a file that may be lost, or empty, after a power failure.
 */
export async function replaceFile(
  path: string,
  content: Content,
  { mode = 0o666, isDurable = true } = {},
): Promise<void> {
  const draft = draftOf(path);
  try {
    await writeFile(draft, content, { mode, flush: isDurable });
    await (isDurable ? renameDurably : rename)(draft, path);
  } catch (error) {
    await rm(draft, { force: true }).catch(harmless('the first error is reported'));
    naming(path)(error);
  }
}

/** Like `replaceFile`, for callers that must not be interleaved. */
export function replaceFileSync(path: string, content: string | Uint8Array, { mode = 0o666 } = {}): void {
  const draft = draftOf(path);
  try {
    writeFileSync(draft, content, { mode, flush: true });
    renameSync(draft, path);
  } catch (error) {
    rmSync(draft, { force: true });
    naming(path)(error);
  }

  using cleanup = new DisposableStack();
  try {
    fsyncSync(cleanup.adopt(openSync(dirname(path), 'r'), closeSync));
  } catch (error) {
    ifUnsyncable(error);
  }
}

/**
 * Reads a JSON file that kubelab can recreate. An empty file counts as missing, because that is what a power
 * failure leaves of a file that was not synced. Any other damage is an error that names the file.
 */
export async function readJsonFile<T>(path: string): Promise<T | undefined> {
  const text = (await readFile(path, 'utf8').catch(naming(path)).catch(ifMissing)) ?? '';
  if (isBlank(text)) return undefined;

  try {
    return JSON.parse(text) as T;
  } catch (cause) {
    throw new Error(`${path} is damaged: delete it, and kubelab recreates it`, { cause });
  }
}

/**
 * Reports whether a file has lost its content. Some file systems keep its length, and fill it with zeroes.
 */
export function isBlank(text: string): boolean {
  return text === '\0'.repeat(text.length);
}

/**
 * Renames a file or folder durably. Its content must be durable already: write files with `flush: true`, and
 * call `syncFolder` on a folder, or pass its files to `syncFiles`.
 */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  await syncFoldersOf([to, from]);
}

/** Like `mkdir -p`, but the new folders are durable. */
export async function makeFolder(path: string, { mode = 0o777 } = {}): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode });
  if (first === undefined) return;

  const created = [];
  for (let folder = resolve(path); folder.length >= resolve(first).length; folder = dirname(folder))
    created.push(folder);
  await syncFoldersOf(created);
}

/** Makes the creation, renaming or deletion of a folder's entries durable. */
export function syncFolder(path: string): Promise<void> {
  return sync(path).catch(ifUnsyncable);
}

/**
 * Makes files or folders durable that were written without a sync, with their names. For many files this is
 * much faster than `replaceFile`, because the file system commits them together.
 */
export async function syncFiles(paths: Iterable<string>): Promise<void> {
  const files = new Set(paths);
  await inParallel(files, sync);
  await syncFoldersOf([...files]);
}

/**
 * Syncs the whole file system that holds `path`, for files that other programs wrote. macOS syncs all of
 * them.
 */
export async function syncFileSystem(path: string): Promise<void> {
  const { execFile } = await import('node:child_process');
  await promisify(execFile)('sync', ['-f', path]).catch((error: unknown) => {
    const isUnsupported = /option|usage|not (supported|implemented)|Invalid argument/i.test(
      errorMessage(error),
    );
    if (!isUnsupported) ifMissing(error);
  });
}

function syncFoldersOf(paths: readonly string[]): Promise<void> {
  return inParallel(new Set(paths.map((path) => dirname(path))), syncFolder);
}

/** Limits the number of open files. Node.js runs only four calls at a time anyway. */
const OPEN_FILES_MAX = 8;

async function inParallel(paths: ReadonlySet<string>, use: (path: string) => Promise<void>): Promise<void> {
  const queue = paths.values();
  const work = async () => {
    for (const path of queue) await use(path);
  };
  await Promise.all(Array.from({ length: OPEN_FILES_MAX }, work));
}

async function sync(path: string): Promise<void> {
  await using handle = await open(path, 'r');
  await handle.sync().catch(naming(path));
}
