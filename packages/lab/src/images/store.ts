import { hash } from 'node:crypto';
import { copyFile, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { ifMissing } from '@kubelab/component-base/errors';
import { replaceFile } from '../files.ts';
import { takeTurn } from '../saves/lock.ts';
import type { EngineArchive } from './archive.ts';
import { normalizeImage } from './reference.ts';

export interface StoredImage {
  readonly id: string;
  readonly file: string;
}

type Index = Readonly<Record<string, StoredImage>>;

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

  /** Adds an archive under every image name that it contains, and returns the names. */
  async add({ path: archive, images }: EngineArchive): Promise<string[]> {
    const names = images.flatMap(({ tags }) => tags);
    // Lock the store, because tools such as Tilt load several images concurrently.
    await using _turn = await takeTurn(this.#folder);
    const file = `${hash('sha256', images.map(({ id }) => id).join()).slice(0, 16)}.tar`;
    await copyFile(archive, join(this.#folder, `${file}.new`));
    await rename(join(this.#folder, `${file}.new`), join(this.#folder, file));
    const added = images.flatMap(({ id, tags }) =>
      tags.map((tag) => [normalizeImage(tag), { id, file }] as const),
    );
    const index = { ...(await this.#read()), ...Object.fromEntries(added) };
    await replaceFile(join(this.#folder, 'index.json'), JSON.stringify(index, undefined, 2));
    return names;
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
