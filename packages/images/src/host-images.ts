import type { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import type { ImageSettings } from '@kubelab/api/image-contents';
import { parseImageName, repositoryOf } from '@kubelab/api/image-name';
import { entriesOf, getFromEngine, isOtherImage } from '@kubelab/lab/images';

/** An engine with a graph driver writes the whole image to disk before it sends the first byte. */
const SAVE_TIMEOUT_MS = 15 * 60_000;
/** How long an image counts as a local build before it is checked again, because it may have been pushed. */
const LOCAL_MS = 60_000;

/** The relevant fields of `docker image inspect`. */
interface Inspected {
  readonly Id: string;
  readonly Architecture?: string;
  readonly RootFS?: { readonly Layers?: readonly string[] | null };
  readonly Config?: ImageSettings | null;
  readonly RepoTags?: readonly string[] | null;
  readonly RepoDigests?: readonly string[] | null;
  readonly Manifests?: readonly { readonly Available: boolean }[];
}
export type HostImage = Inspected & { readonly isInPodman: boolean };

/** The images in the host's container engine. A host without an engine has none. */
export class HostImages {
  readonly #origins = new Map<string, Promise<boolean>>();

  async find(name: string): Promise<HostImage | undefined> {
    const response = await getFromEngine(`/images/${encodeURIComponent(name)}/json?manifests=1`);
    if (response === undefined) return undefined;
    const image = (await json(response)) as Inspected;
    const isInPodman = 'libpod-api-version' in response.headers;
    return isOtherImage(name, image.RepoTags ?? []) ? undefined : { ...image, isInPodman };
  }

  /** Streams the image as a `docker save` archive. */
  async save(name: string): Promise<Readable> {
    const archive = await getFromEngine(`/images/${encodeURIComponent(name)}/get`, SAVE_TIMEOUT_MS);
    if (archive === undefined) throw new Error(`the host's container engine cannot save ${name}`);
    return archive;
  }

  /**
   * Reports whether the image is known to have been pulled from, or pushed to, the repository in its name.
   */
  async isFromRegistry(name: string, image: HostImage): Promise<boolean> {
    const repository = repositoryOf(name);
    const digest = image.RepoDigests?.find((each) => repositoryOf(each) === repository);
    // Only Docker's classic store reserves digests for such images. podman also gives them to local builds.
    if (digest === undefined || image.isInPodman) return false;
    if (!digest.endsWith(image.Id)) return true;
    // So does the containerd store, where the digest is the ID, and only the archive tells the origin. Do not
    // read it for a name like `app`: an official image would list platforms that were not pulled.
    const isComplete = image.Manifests?.every(({ Available }) => Available) ?? true;
    if (isComplete && repository.startsWith('docker.io/library/')) return false;
    const origin = this.#origins.get(digest) ?? this.#readOrigin(name, () => this.#origins.delete(digest));
    this.#origins.set(digest, origin);
    return origin;
  }

  async #readOrigin(name: string, forget: () => void): Promise<boolean> {
    const { registry, path } = parseImageName(name);
    const host = registry.replace(/:\d+$/, '');
    try {
      for await (const entry of entriesOf(await this.save(name))) {
        if (entry.name !== 'index.json') continue;
        const index = (await json(entry.content)) as {
          manifests: { annotations?: Record<string, string> }[];
        };
        const paths = index.manifests[0]?.annotations?.[`containerd.io/distribution.source.${host}`];
        if (paths?.split(',').includes(path)) return true;
      }
    } catch (error) {
      forget();
      throw error;
    }
    setTimeout(forget, LOCAL_MS).unref();
    return false;
  }
}
