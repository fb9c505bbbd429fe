import { createHash, randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { makeFolder, renameDurably, replaceFile, targetOfDraft } from '@kubelab/component-base/durable-files';
import { ifMissing } from '@kubelab/component-base/errors';
import { freeChunks } from '@kubelab/component-base/free-chunks';

const DIGEST = /^sha256:[0-9a-f]{64}$/;
const DIGEST_FILE = /^sha256-[0-9a-f]{64}$/;
/**
 * Matches a repository name such as `library/web`, as defined by the distribution specification. A valid name
 * cannot escape the folder.
 */
const REPOSITORY = /^[a-z0-9]+([._-]+[a-z0-9]+)*(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*$/;
const REFERENCE = /^[\w][\w.-]{0,127}$/;

export interface StoredManifest {
  readonly mediaType: string;
  readonly digest: string;
  readonly content: Buffer;
}

/**
 * Stores a registry's files: `blobs/<digest>`, and for each repository the digests of its tags and manifests.
 */
export class RegistryStore {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  static isName(repository: string): boolean {
    return REPOSITORY.test(repository) && repository.length <= 255;
  }
  static isDigest(text: string): boolean {
    return DIGEST.test(text);
  }
  static isReference(text: string): boolean {
    return DIGEST.test(text) || REFERENCE.test(text);
  }

  async blobSize(digest: string): Promise<number | undefined> {
    return (await stat(this.#blob(digest)).catch(ifMissing))?.size;
  }

  readBlob(digest: string): Readable {
    return createReadStream(this.#blob(digest));
  }

  async begin(): Promise<string> {
    const id = randomUUID();
    await mkdir(join(this.#folder, 'uploads'), { recursive: true });
    await writeFile(this.#upload(id), '');
    return id;
  }

  /**
   * Appends to an upload and returns its new length. Returns undefined when there is no upload with this id.
   */
  async append(id: string, content: Readable): Promise<number | undefined> {
    const path = this.#upload(id);
    if ((await stat(path).catch(ifMissing)) === undefined) return undefined;
    await pipeline(content, freeChunks, createWriteStream(path, { flags: 'a', flush: true }));
    return (await stat(path)).size;
  }

  /** Turns an upload into a blob if its content matches the digest. */
  async finish(id: string, digest: string): Promise<boolean> {
    const path = this.#upload(id);
    const hash = createHash('sha256');
    await pipeline(createReadStream(path), freeChunks, hash);
    if (`sha256:${hash.digest('hex')}` !== digest) {
      await rm(path, { force: true });
      return false;
    }
    await makeFolder(dirname(this.#blob(digest)));
    await renameDurably(path, this.#blob(digest));
    return true;
  }

  /**
   * Stores a manifest and returns its digest. Returns undefined if `reference` is a digest that does not
   * match the content.
   */
  async putManifest(
    repository: string,
    reference: string,
    mediaType: string,
    content: Buffer,
  ): Promise<string | undefined> {
    const digest = `sha256:${createHash('sha256').update(content).digest('hex')}`;
    if (DIGEST.test(reference) && reference !== digest) return undefined;
    await makeFolder(dirname(this.#blob(digest)));
    await replaceFile(this.#blob(digest), content);
    await makeFolder(this.#repository(repository));
    for (const name of new Set([reference, digest]))
      await replaceFile(
        join(this.#repository(repository), fileName(name)),
        JSON.stringify({ mediaType, digest }),
      );
    return digest;
  }

  async manifest(repository: string, reference: string): Promise<StoredManifest | undefined> {
    const path = join(this.#repository(repository), fileName(reference));
    const text = await readFile(path, 'utf8').catch(ifMissing);
    if (text === undefined) return undefined;
    const { mediaType, digest } = JSON.parse(text) as Omit<StoredManifest, 'content'>;
    return { mediaType, digest, content: await readFile(this.#blob(digest)) };
  }

  async tags(repository: string): Promise<string[] | undefined> {
    const files = await readdir(this.#repository(repository)).catch(ifMissing);
    return files
      ?.filter((file) => !DIGEST_FILE.test(file) && targetOfDraft(file) === file)
      .map((file) => file.replace(/^\+/, ''))
      .sort();
  }

  async repositories(): Promise<string[]> {
    const folder = join(this.#folder, 'repositories');
    const entries = (await readdir(folder).catch(ifMissing)) ?? [];
    return entries.map((name) => decodeURIComponent(name)).sort();
  }

  #blob(digest: string): string {
    return join(this.#folder, 'blobs', fileName(digest));
  }
  #upload(id: string): string {
    return join(this.#folder, 'uploads', id.replaceAll(/[^0-9a-f-]/g, ''));
  }
  #repository(name: string): string {
    return join(this.#folder, 'repositories', encodeURIComponent(name));
  }
}

/**
 * Returns the file name for a tag or digest. A signature tag (`sha256-…`) would collide with the file name of
 * a digest, so it gets the prefix `+`, which is not valid in tags.
 */
function fileName(reference: string): string {
  return DIGEST_FILE.test(reference) ? `+${reference}` : reference.replace('sha256:', 'sha256-');
}
