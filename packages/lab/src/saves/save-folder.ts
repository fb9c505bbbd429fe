import { createHash, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { attempt, errorMessage, ifMissing, nearest, UsageError } from '@kubelab/component-base';
import { makeFolder, renameDurably, syncFiles, syncFolder } from '@kubelab/component-base/durable-files';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { isNodeName } from '../core/node-names.ts';
import type { NodeSettings } from '../core/settings.ts';
import { isSystemError } from '../files.ts';
import { requireTurnKept } from '../lock.ts';
import { archiveOf } from './claim-files.ts';
import {
  DATA_VERSION,
  type DataCopy,
  type DataVersion,
  FOLDER_ARCHIVE,
  isDataVersion,
  type SavedFolder,
} from './copy-data.ts';
import { isDataPath } from './core/data-folders.ts';
import type { Objects } from './core/objects.ts';
import type { NodeCnis } from './node-cni.ts';
import type { NodeConfigurations } from './node-configuration.ts';

/** The name of the save that is made automatically for a new lab. */
export const FIRST_READY = 'first-ready';
/** The name of the save that undoes the last reset. */
export const BEFORE_RESET = 'before-reset';

/** A save's metadata, stored in `<name>.json`. */
export interface Save extends DataCopy {
  readonly format: 'kubelab-save';
  readonly version: DataVersion;
  readonly name: string;
  readonly madeAt: string;
  readonly revision: number;
  readonly objectCount: number;
  readonly bytes: number;
  readonly nodes: Readonly<Record<string, NodeSettings>>;
  /** The configurations of the nodes that were running. Only set in labs with systemd. */
  readonly configurations?: NodeConfigurations;
  /** The CNI plugins of the nodes that were running. Only set in labs with `--cni none`. */
  readonly cnis?: NodeCnis;
  /**
   * The name of the folder that contains the objects and the volume archives. It is next to the save's JSON
   * file.
   */
  readonly data: string;
  /** The SHA-256 of each file in that folder. Saves of earlier versions have none. */
  readonly checksums?: Readonly<Record<string, string>>;
  /** Set if the save was created by a reset rather than by a user. */
  readonly isUndo?: true;
}

export type SaveContents = Pick<
  Save,
  'name' | 'revision' | 'nodes' | 'configurations' | 'cnis' | 'isUndo'
> & {
  readonly objects: Objects;
};

/** Names are lowercase, because they become file names and some file systems ignore case. */
const NAME = /^[a-z0-9][a-z0-9._-]{0,62}$/;
const DATA = /^[0-9a-f-]{36}$/;
const OBJECTS = 'objects.json.gz';
const OBJECTS_BYTES_MAX = 400 << 20;
const SAVES_MAX = 100;

/**
 * The folder that holds a lab's saves. It is inside the lab's images folder, because the control service can
 * access that folder and backups include it. Callers must hold the lock from `lock.ts` to change a save.
 *
 * SAVE-1: saves are atomic, because the file that refers to a save's data is written last and renamed into
 * place.
 */
export class SaveFolder {
  readonly path: string;

  constructor(images: string) {
    this.path = join(images, 'saves');
  }

  async names(): Promise<string[]> {
    const files = (await readdir(this.path).catch(ifMissing)) ?? [];
    return files
      .flatMap((file) => /^(.+)\.json$/.exec(file)?.slice(1) ?? [])
      .filter((name) => NAME.test(name));
  }

  /** Throws if there is no such save, or if this version cannot read it. */
  async read(name: string): Promise<Save> {
    await this.#require(name);
    const save = await this.#parse(name);
    if (save?.format === 'kubelab-save' && !isDataVersion(save.version))
      throw new Error(
        `the save "${name}" has format version ${String(save.version)}, which needs a newer kubelab`,
      );
    if (!isSave(save)) throw new Error(`the save "${name}" is damaged: ${this.#fileOf(name)} is not valid`);
    return { ...save, name };
  }

  /** Throws if one of the save's files is missing or truncated. It does not read them. */
  async checkSize(save: Save): Promise<void> {
    let bytes = 0;
    await this.#checkFiles(save, async (path) => void (bytes += (await stat(path)).size));
    if (bytes !== save.bytes) throw damaged(save, `its files have ${bytes} bytes instead of ${save.bytes}`);
  }

  /** Validates the whole save, including its volume archives, and returns its objects. */
  async objectsOf(save: Save): Promise<Objects> {
    await this.checkSize(save);
    await this.#checkFiles(save, async (path, file, handles) => {
      if (save.checksums === undefined) await (file === OBJECTS ? undefined : readThrough(path, handles));
      else if ((await checksumOf(path)) !== save.checksums[file]) throw new Error('wrong checksum');
    });
    try {
      const packed = await readFile(join(this.dataOf(save), OBJECTS));
      const text = await promisify(gunzip)(packed, { maxOutputLength: OBJECTS_BYTES_MAX });
      const entries = JSON.parse(text.toString()) as [string, string][];
      if (entries.length !== save.objectCount || entries.flat().some((part) => typeof part !== 'string'))
        throw new Error(`it does not contain the expected ${save.objectCount} objects`);
      return new Map(entries.map(([key, value]) => [key, { value }]));
    } catch (error) {
      throw unusable(save, OBJECTS, error);
    }
  }

  async #checkFiles(
    save: Save,
    check: (path: string, file: string, handles: readonly string[]) => Promise<void>,
  ): Promise<void> {
    const archives = Object.entries(save.volumes).map(
      ([place, digests]) => [archiveOf(place), digests] as const,
    );
    const others = [OBJECTS, ...(save.folders ?? []).map(({ archive }) => archive)];
    for (const [file, digests] of [...others.map((name) => [name, {}] as const), ...archives])
      await check(join(this.dataOf(save), file), file, Object.keys(digests)).catch((error: unknown) => {
        throw unusable(save, file, error);
      });
  }

  dataOf({ data }: Pick<Save, 'data'>): string {
    return join(this.path, data);
  }

  /**
   * Writes a save, replacing any save with the same name. `addFiles` writes the volume archives into the
   * folder that is passed to it.
   */
  async write(
    { objects, ...facts }: SaveContents,
    addFiles: (folder: string) => Promise<DataCopy>,
  ): Promise<Save> {
    const others = (await this.names()).filter((name) => name !== facts.name && name !== BEFORE_RESET);
    if (facts.isUndo !== true && others.length >= SAVES_MAX)
      throw new UsageError(
        `a lab can have at most ${SAVES_MAX} saves`,
        'delete one with "kubelab saves --delete NAME"',
      );
    const data = randomUUID();
    const folder = this.dataOf({ data });
    const privately = { mode: 0o600 };
    const replaced = await this.#dataNamed(facts.name);
    // Remove leftover data first, because an interrupted save may have filled the disk.
    await this.#sweep();
    try {
      await mkdir(folder, { mode: 0o700 });
      const text = JSON.stringify([...objects].map(([key, { value }]) => [key, value]));
      await writeFile(join(folder, OBJECTS), await promisify(gzip)(text, { level: 1 }), privately);
      const copy = await addFiles(folder);
      let bytes = 0;
      const checksums: Record<string, string> = {};
      for (const file of await readdir(folder)) {
        bytes += (await stat(join(folder, file))).size;
        checksums[file] = await checksumOf(join(folder, file));
      }
      const head = {
        format: 'kubelab-save',
        version: DATA_VERSION,
        madeAt: new Date().toISOString(),
      } as const;
      const save = { ...head, ...facts, objectCount: objects.size, bytes, ...copy, data, checksums };
      await writeFile(join(folder, 'save'), JSON.stringify(save), privately);
      await syncFiles([folder, ...(await readdir(folder)).map((file) => join(folder, file))]);
      await requireTurnKept(this.path);
      await renameDurably(join(folder, 'save'), this.#fileOf(save.name)); // SAVE-1
      return save;
    } finally {
      await this.#sweep(data, replaced);
    }
  }

  async delete(name: string): Promise<void> {
    // An interrupted deletion may have removed the name but not the data.
    await this.#sweep();
    await this.#require(name);
    const data = await this.#dataNamed(name);
    await rm(this.#fileOf(name));
    await syncFolder(this.path);
    await this.#sweep(data);
  }

  /** Renames a save. An existing save with the new name is overwritten. */
  async rename(from: string, to: string): Promise<void> {
    await requireTurnKept(this.path);
    const replaced = await this.#dataNamed(to);
    await renameDurably(this.#fileOf(from), this.#fileOf(to));
    await this.#sweep(replaced);
  }

  /**
   * Reports whether the automatic first save is still pending, because the new lab has not become ready yet.
   */
  get isFirstDue(): boolean {
    return pathExists(this.#dueFile);
  }

  async setFirstDue(isDue: boolean): Promise<void> {
    await makeFolder(dirname(this.path));
    await makeFolder(this.path, { mode: 0o700 });
    await (isDue ? writeFile(this.#dueFile, '') : rm(this.#dueFile, { force: true }));
    await syncFolder(this.path);
  }

  get #dueFile(): string {
    return join(this.path, `${FIRST_READY}.due`);
  }

  #fileOf(name: string): string {
    return join(this.path, `${name}.json`);
  }

  async #require(name: string): Promise<void> {
    const names = await this.names();
    if (names.includes(name)) return;
    if (name === FIRST_READY) {
      const why = this.isFirstDue
        ? 'it has not been ready yet'
        : 'an earlier version of kubelab created the lab, or the save failed or was deleted';
      throw new UsageError(
        `this lab has no "${FIRST_READY}" save: ${why}`,
        'run "kubelab save NAME" to save the current state',
      );
    }
    if (name === BEFORE_RESET)
      throw new UsageError(
        `no save "${name}"`,
        'a reset creates it when it changes something, unless --no-undo is given',
      );
    const near = nearest(name, names);
    const hint = near === undefined ? 'run "kubelab saves" to list the saves' : `did you mean ${near}?`;
    throw new UsageError(`no save ${JSON.stringify(name)}`, hint);
  }

  async #parse(name: string): Promise<Partial<Omit<Save, 'version'> & { version: unknown }> | undefined> {
    const text = await readFile(this.#fileOf(name), 'utf8');
    return attempt(() => JSON.parse(text) as object | null) ?? undefined;
  }

  async #dataNamed(name: string): Promise<unknown> {
    return (await this.#parse(name).catch(ifMissing))?.data;
  }

  /**
   * Removes the data folders of saves that were replaced, deleted or never finished. If a save's metadata
   * file is damaged, there is no way to tell which folder that save uses. In that case, only the folders in
   * `known` are removed.
   */
  async #sweep(...known: readonly unknown[]): Promise<void> {
    // The folder without a save may be the one that the lock's new holder is writing.
    await requireTurnKept(this.path);
    const used = new Set<unknown>();
    for (const name of await this.names()) used.add(await this.#dataNamed(name));
    for (const data of await readdir(this.path))
      if (DATA.test(data) && !used.has(data) && (!used.has(undefined) || known.includes(data)))
        await removeTree(this.dataOf({ data }));
  }
}

/** A save that cannot be read at the moment is not called damaged, because the user might then delete it. */
function unusable(save: Save, file: string, error: unknown): Error {
  const why = `${file}: ${errorMessage(error)}`;
  if (!isSystemError(error) || error.code === 'ENOENT') return damaged(save, why);
  return new Error(`cannot read the save "${save.name}": ${why}`, { cause: error });
}

function damaged({ name }: Save, why: string): Error {
  return new Error(`the save "${name}" is damaged: ${why}`);
}

/** Throws a usage error for a name that a user may not give to a save. */
export function requireSaveName(name: string): void {
  if (name === FIRST_READY)
    throw new UsageError(`the name "${name}" is reserved for the lab's initial state`, 'choose another name');
  if (NAME.test(name)) return;
  throw new UsageError(
    `invalid save name ${JSON.stringify(name.slice(0, 80))}: use up to 63 lowercase letters, digits, ".", "_" and "-", ` +
      'starting with a letter or a digit',
  );
}

/**
 * Checks that the value is a valid save. The check is strict, because the save may come from a backup, and
 * its contents are used as folder names and member names.
 */
function isSave(save: Partial<Record<keyof Save, unknown>> | undefined): save is Save {
  return (
    save?.format === 'kubelab-save' &&
    typeof save.madeAt === 'string' &&
    [save.revision, save.objectCount, save.bytes].every(Number.isSafeInteger) &&
    typeof save.data === 'string' &&
    DATA.test(save.data) &&
    (save.checksums === undefined || save.checksums instanceof Object) &&
    Object.values(save.configurations ?? {}).every((archive) => typeof archive === 'string') &&
    Object.values(save.cnis ?? {}).every((cni: Partial<NodeCnis[string]> | null) =>
      [cni?.digest, cni?.programs, cni?.archive].every((text) => typeof text === 'string'),
    ) &&
    isTable(save.nodes) &&
    Object.keys(save.nodes).length > 0 &&
    Object.keys(save.nodes).every(isNodeName) &&
    isDataCopy(save)
  );
}

export function isDataCopy(copy: Partial<Record<keyof DataCopy, unknown>> | undefined): copy is DataCopy {
  const { volumes, folders = [] } = copy ?? {};
  const isFolder = ({ node, path, archive = '' }: Partial<SavedFolder>) =>
    typeof node === 'string' && typeof path === 'string' && isDataPath(path) && FOLDER_ARCHIVE.test(archive);
  return (
    isTable(volumes) &&
    Object.keys(volumes).every((place) => NAME.test(place)) &&
    Array.isArray(folders) &&
    isTable(folders) &&
    folders.every(isFolder)
  );
}

function isTable(table: unknown): table is object {
  return (
    typeof table === 'object' && table !== null && Object.values(table).every((row) => row instanceof Object)
  );
}

async function checksumOf(file: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(file, { highWaterMark: 1 << 20 }), hash);
  return hash.digest('hex');
}

/**
 * Validates an archive by reading it, for saves that have no checksums. Throws unless the archive can be read
 * to its end and contains all the volumes in `handles`.
 */
async function readThrough(file: string, handles: readonly string[]): Promise<void> {
  const { checkTar } = await import('../images/check-tar.ts');
  const missing = new Set(handles);
  await checkTar(createReadStream(file), {
    file: 'the archive',
    entriesMax: Infinity,
    bytesMax: Infinity,
    isOfPods: (name) => name.includes('/'),
    mayHaveLongNames: true,
    inner: (name) => void missing.delete(name),
  });
  if (missing.size > 0) throw new Error(`it does not contain ${[...missing].join(', ')}`);
}
