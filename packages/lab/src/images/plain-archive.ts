import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { harmless } from '@kubelab/component-base/errors';
import { extract, pack } from 'tar-stream';

/** An entry of `manifest.json`, which `docker load` reads. */
export interface ManifestEntry {
  readonly Config: string;
  readonly RepoTags: readonly string[] | null;
  readonly Layers: readonly string[];
}

/**
 * Copies an image archive without its OCI index, and with the `manifest.json` that `manifestFor` returns for
 * the original one.
 *
 * If there is an index, containerd ignores the names in `manifest.json`. It also fails if the index lists a
 * compatible platform that was never pulled, which is usual with Docker's containerd image store.
 */
export function plainArchive(
  archive: Readable,
  manifestFor: (original: string | undefined) => readonly ManifestEntry[],
): Readable {
  const target = pack();
  async function copy(): Promise<void> {
    let original: string | undefined;
    for await (const { name, header, content } of entriesOf(archive)) {
      if (name === 'manifest.json') original = (await buffer(content)).toString();
      else if (['', 'index.json', 'oci-layout'].includes(name)) continue;
      else if (header.type === 'file') await pipeline(content, target.entry({ ...header, name }));
      else target.entry({ ...header, name }, '');
    }
    target.entry({ name: 'manifest.json' }, JSON.stringify(manifestFor(original)));
    target.finalize();
  }
  const output = Readable.from(target, { objectMode: false }).once('close', () => archive.destroy());
  target.on('error', (error) => output.destroy(error));
  copy().catch((error: Error) => target.destroy(error));
  return output;
}

/** Yields the entries of a tar stream, named without a leading `./`. Content that is not read is skipped. */
export async function* entriesOf(archive: Readable) {
  const entries = extract();
  pipeline(archive, entries).catch(harmless('the loop below throws the same error'));
  for await (const entry of entries) {
    const { header } = entry;
    yield { name: header.name.replace(/^(\.\/)+/, ''), header, content: entry as AsyncIterable<Buffer> };
    entry.resume();
  }
}
