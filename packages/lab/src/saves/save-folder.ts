import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { errorMessage, nearest, UsageError } from '@kubelab/component-base';
import type { NodeSettings } from '../core/settings.ts';
import type { DigestsByPlace } from './claim-files.ts';
import type { Objects } from './core/objects.ts';

/** The name of the save that a new lab gets by itself. */
export const FIRST_READY = 'first-ready';

/** The file `<name>.json`. */
export interface Save {
  readonly format: 'kubelab-save';
  readonly version: 1;
  readonly name: string;
  readonly madeAt: string;
  readonly revision: number;
  readonly objectCount: number;
  readonly bytes: number;
  readonly nodes: Readonly<Record<string, NodeSettings>>;
  readonly volumes: DigestsByPlace;
  /** The folder beside this file with the objects and the archives of volumes. */
  readonly data: string;
}

/** Names become names of files, also where those ignore case. */
const NAME = /^[a-z0-9][a-z0-9._-]{0,62}$/;
const DATA = /^[0-9a-f-]{36}$/;
const OBJECTS = 'objects.json.gz';
const OBJECTS_BYTES_MAX = 400 << 20;
const SAVES_MAX = 100;

/**
 * The saves of a lab. They lie in its folder of images, which the control service of every driver reaches and a backup holds. Whoever
 * changes them has taken a turn (`lock.ts`).
 * SAVE-1: a save is there whole or not at all, because the file that names its data is written last and renamed into place.
 */
export class SaveFolder {
  readonly path: string;

  constructor(images: string) {
    this.path = join(images, 'saves');
  }

  async names(): Promise<string[]> {
    const files = await readdir(this.path).catch(() => []);
    return files
      .flatMap((file) => /^(.+)\.json$/.exec(file)?.slice(1) ?? [])
      .filter((name) => NAME.test(name));
  }

  /** Throws an error with one sentence if there is no such save, or this version cannot read it. */
  async read(name: string): Promise<Save> {
    await this.#require(name);
    const save = await this.#parse(name);
    if (save?.format === 'kubelab-save' && save.version !== 1)
      throw new Error(
        `the save "${name}" has version ${String(save.version)} of the format: a newer kubelab reads it`,
      );
    if (!isSave(save))
      throw new Error(`the save "${name}" is damaged: ${this.#fileOf(name)} does not describe one`);
    return { ...save, name };
  }

  async objectsOf(save: Save): Promise<Objects> {
    try {
      const packed = await readFile(join(this.dataOf(save), OBJECTS));
      const text = await promisify(gunzip)(packed, { maxOutputLength: OBJECTS_BYTES_MAX });
      return new Map(
        (JSON.parse(text.toString()) as [string, string][]).map(([key, value]) => [key, { value }]),
      );
    } catch (error) {
      throw new Error(`the save "${save.name}" is damaged: ${errorMessage(error)}`, { cause: error });
    }
  }

  dataOf({ data }: Pick<Save, 'data'>): string {
    return join(this.path, data);
  }

  /** Replaces a save of the same name. `addFiles` writes the archives of volumes into the folder that it gets. */
  async write(
    { objects, ...facts }: Pick<Save, 'name' | 'revision' | 'nodes'> & { readonly objects: Objects },
    addFiles: (folder: string) => Promise<DigestsByPlace>,
  ): Promise<Save> {
    if ((await this.names()).filter((name) => name !== facts.name).length >= SAVES_MAX)
      throw new UsageError(
        `a lab has at most ${SAVES_MAX} saves`,
        '"kubelab saves --delete NAME" makes room',
      );
    const data = randomUUID();
    const folder = this.dataOf({ data });
    const privately = { mode: 0o600, flush: true };
    try {
      await mkdir(folder, { mode: 0o700 });
      const text = JSON.stringify([...objects].map(([key, { value }]) => [key, value]));
      await writeFile(join(folder, OBJECTS), await promisify(gzip)(text, { level: 1 }), privately);
      const volumes = await addFiles(folder);
      let bytes = 0;
      for (const file of await readdir(folder)) bytes += (await stat(join(folder, file))).size;
      const head = { format: 'kubelab-save', version: 1, madeAt: new Date().toISOString() } as const;
      const save = { ...head, ...facts, objectCount: objects.size, bytes, volumes, data };
      await writeFile(join(folder, 'save'), JSON.stringify(save), privately);
      await rename(join(folder, 'save'), this.#fileOf(save.name)); // SAVE-1
      return save;
    } finally {
      await this.#sweep();
    }
  }

  async delete(name: string): Promise<void> {
    await this.#require(name);
    await rm(this.#fileOf(name));
    await this.#sweep();
  }

  /** Whether the lab is new and has not been ready yet. */
  get isFirstDue(): boolean {
    return existsSync(this.#dueFile);
  }

  async setFirstDue(isDue: boolean): Promise<void> {
    await mkdir(dirname(this.path), { recursive: true });
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    await (isDue ? writeFile(this.#dueFile, '') : rm(this.#dueFile, { force: true }));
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
        : 'an earlier version of kubelab made it, or that save failed or was deleted';
      throw new UsageError(
        `this lab has no save of how it was when first ready: ${why}`,
        '"kubelab save NAME" makes one of now',
      );
    }
    const near = nearest(name, names);
    const hint = near === undefined ? '"kubelab saves" lists them' : `did you mean ${near}?`;
    throw new UsageError(`no save ${JSON.stringify(name)}`, hint);
  }

  async #parse(name: string): Promise<Partial<Omit<Save, 'version'> & { version: unknown }> | undefined> {
    const text = await readFile(this.#fileOf(name), 'utf8');
    try {
      return (JSON.parse(text) as object | null) ?? undefined;
    } catch {
      return undefined;
    }
  }

  /** Removes the data of saves that were replaced, deleted or never finished. */
  async #sweep(): Promise<void> {
    const used = new Set<unknown>();
    for (const name of await this.names()) used.add((await this.#parse(name))?.data);
    for (const data of await readdir(this.path))
      if (DATA.test(data) && !used.has(data))
        await rm(this.dataOf({ data }), { recursive: true, force: true });
  }
}

/** Throws a usage error for a name that a user may not give to a save. */
export function requireSaveName(name: string): void {
  if (name === FIRST_READY) throw new UsageError(`"${name}" is the lab's own save`, 'choose another name');
  if (NAME.test(name)) return;
  throw new UsageError(
    `${JSON.stringify(name.slice(0, 80))} is no name for a save: it has up to 63 lower-case letters, digits, ".", "_" and "-", ` +
      'and starts with a letter or a digit',
  );
}

/** A save may come from a backup, and names of folders and members are derived from it. */
function isSave(save: Partial<Record<keyof Save, unknown>> | undefined): save is Save {
  const isTable = (table: unknown): table is object =>
    typeof table === 'object' && table !== null && Object.values(table).every((row) => row instanceof Object);
  return (
    save?.format === 'kubelab-save' &&
    typeof save.madeAt === 'string' &&
    [save.revision, save.objectCount, save.bytes].every(Number.isSafeInteger) &&
    typeof save.data === 'string' &&
    DATA.test(save.data) &&
    isTable(save.volumes) &&
    isTable(save.nodes) &&
    Object.keys(save.nodes).length > 0 &&
    Object.keys(save.nodes).every((name) => /^(node-[1-9]\d{0,3}|controlplane|node01)$/.test(name))
  );
}
