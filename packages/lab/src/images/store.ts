import { hash } from 'node:crypto';
import { open, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { errorMessage, ifMissing } from '@kubelab/component-base/errors';
import { takeTurn } from '../lock.ts';
import type { EngineArchive } from './archive.ts';
import { normalizeImage } from './reference.ts';

export interface StoredImage {
  readonly id: string;
  readonly file: string;
  /** The ID of the image that had this name in the host's engine when the archive was loaded. */
  readonly overrides?: string | undefined;
}

type Index = Readonly<Record<string, StoredImage>>;

/** Matches archives, and what an interrupted load leaves behind. The folder also holds other files. */
const OWN_FILE = /^[0-9a-f]{16}\.tar(.*\.new)?$|^index\.json\..*new$/;

/** Stores image archives by normalized name: an `index.json` and one tar for each archive. */
export class ImageStore {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async find(name: string): Promise<StoredImage | undefined> {
    const index = await this.#read();
    return index[normalizeImage(name)];
  }

  path(image: StoredImage): string {
    return join(this.#folder, image.file);
  }

  /** Opens the image's archive. It stays readable even if a load replaces the image in the meantime. */
  async open(name: string): Promise<Readable> {
    for (let missing: string | undefined; ;) {
      const image = await this.find(name);
      if (image === undefined || image.file === missing)
        throw new Error(`the archive of ${name} is missing from ${this.#folder}: load the image again`);
      const file = await open(this.path(image)).catch(ifMissing);
      if (file !== undefined) return file.createReadStream();
      missing = image.file;
    }
  }

  /**
   * Adds an archive under every image name that it contains, and returns the names. Deletes the archives that
   * no name refers to any more. `hostIds` has the IDs of the host's images that the archive overrides, by
   * name.
   */
  async add({ path, images }: EngineArchive, hostIds?: ReadonlyMap<string, string>): Promise<string[]> {
    // Lock the store, because tools such as Tilt load several images concurrently.
    await using _turn = await takeTurn(this.#folder);
    const before = await this.#read();
    await this.#prune(before);
    const file = `${hash('sha256', JSON.stringify(images)).slice(0, 16)}.tar`;
    try {
      // A stream that opens its own file could fail before anything listens for its errors.
      await using source = await open(path);
      await replaceFile(join(this.#folder, file), source.createReadStream());
    } catch (cause) {
      const problem = `cannot copy ${path} to ${this.#folder} (${errorMessage(cause)})`;
      throw new Error(`${problem}: fix the cause and load it again`, { cause });
    }
    const added = images.flatMap(({ id, tags }) =>
      tags.map((tag) => [normalizeImage(tag), { id, file, overrides: hostIds?.get(tag) }] as const),
    );
    await this.#write({ ...before, ...Object.fromEntries(added) });
    return images.flatMap(({ tags }) => tags);
  }

  /** Forgets an image name, and deletes its archive unless another name refers to it. */
  async remove(name: string): Promise<void> {
    if ((await this.find(name)) === undefined) return;

    await using _turn = await takeTurn(this.#folder);
    const { [normalizeImage(name)]: _removed, ...index } = await this.#read();
    await this.#write(index);
  }

  async #write(index: Index): Promise<void> {
    await replaceFile(join(this.#folder, 'index.json'), JSON.stringify(index, undefined, 2));
    await this.#prune(index);
  }

  async #prune(index: Index): Promise<void> {
    const needed = new Set(Object.values(index).map(({ file }) => file));
    for (const file of await readdir(this.#folder))
      if (OWN_FILE.test(file) && !needed.has(file)) await rm(join(this.#folder, file), { force: true });
  }

  async #read(): Promise<Index> {
    const path = join(this.#folder, 'index.json');
    const text = (await readFile(path, 'utf8').catch(ifMissing)) ?? '{}';
    try {
      return JSON.parse(text) as Index;
    } catch (cause) {
      throw new Error(`${path} is damaged: repair it, or delete it and load all images again`, { cause });
    }
  }
}
