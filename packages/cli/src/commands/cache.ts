import { bytesOf, isQuantity, quantityOfBytes } from '@kubelab/api';
import { UsageError } from '@kubelab/component-base';
import { plainText, table } from '@kubelab/inspect/plain-text';
import { LabFolder, openCompose } from '@kubelab/lab';
import { ImageCache, isWithheld, sizeOfBlobs } from '@kubelab/lab/images';
import { defineCommand, toggle } from '../command.ts';
import { tell, warn } from '../terminal.ts';

const MESSAGE_CHARS_MAX = 600;

const toSeconds = (time: string) => time.replace(/\.\d+/, '');
const megabytes = (bytes: number) => `${Math.ceil(bytes / 1e6)} MB`;

export const cache = defineCommand({
  usage: 'cache [--json] [--clear] [--limit size]',
  summary: 'Lists the public images that your labs have downloaded, empties this cache, or limits its size.',
  flags: {
    json: toggle(
      'print JSON: {path, bytes, limitBytes, images: [{name, digest, bytes, usedAt, isComplete, isWithheld}], ' +
        'skipped: [{name, at, messages}]}',
    ),
    clear: toggle("delete the cached images; the images on nodes and in the host's engine are kept"),
    limit: {
      type: 'string',
      description: 'the maximum size, such as 5Gi (default 10Gi); 0 turns the cache off',
    },
  },
  async run({ flags }) {
    const { limit } = flags;
    if (limit !== undefined && (!isQuantity(limit) || (bytesOf(limit) !== 0 && bytesOf(limit) < 1e6)))
      throw new UsageError(`invalid limit "${limit}"`, 'use a size such as 5Gi, or 0 to turn the cache off');

    const store = new ImageCache(await folderOf(flags.name));
    if (limit !== undefined) await store.setLimit(limit);
    if (flags.clear) await store.shrinkTo(0);

    const summary = await summarize(store);
    if (flags.json) return void process.stdout.write(`${JSON.stringify(summary)}\n`);
    const rows = summary.images.map((image) => [
      image.name,
      image.digest.slice(0, 19),
      megabytes(image.bytes) +
        (image.isComplete ? '' : ' (incomplete)') +
        (image.isWithheld ? ' (withheld)' : ''),
      toSeconds(image.usedAt),
    ]);
    if (rows.length > 0) process.stdout.write(table([['IMAGE', 'DIGEST', 'SIZE', 'LAST USED'], ...rows]));

    // Scripts may read the table, so these lines go to stderr.
    for (const { name, at, messages } of summary.skipped)
      for (const message of messages)
        warn(plainText(`${name} at ${toSeconds(at)}: ${message}`, MESSAGE_CHARS_MAX));
    if (summary.images.some((image) => image.isWithheld))
      warn('A withheld image is not used until its registry serves it without credentials again.');
    tell(
      summary.limitBytes === 0
        ? 'The image cache is off. Run "kubelab cache --limit 10Gi" to turn it on.'
        : `The image cache in ${store.path} uses ${megabytes(summary.bytes)} of ${quantityOfBytes(summary.limitBytes)}.`,
    );
  },
});

/** All labs share one cache, except that a Compose lab has its own. */
async function folderOf(name: string): Promise<string> {
  const folder = new LabFolder(name);
  if (await folder.isLab()) return folder.imageCache;
  return ((await openCompose(name))?.folder ?? folder).imageCache;
}

async function summarize(store: ImageCache) {
  const entries = await store.images();
  const images = await Promise.all(
    entries.map(async (entry) => ({
      name: entry.name,
      digest: entry.digest,
      bytes: sizeOfBlobs(entry.blobs),
      usedAt: new Date(entry.usedAtMs).toISOString(),
      isComplete: await store.isComplete(entry),
      isWithheld: isWithheld(entry),
    })),
  );
  const bytes = await store.bytesPresent(entries.flatMap(({ blobs }) => blobs));
  const skipped = (await store.skips()).map(({ name, atMs, messages }) => ({
    name,
    at: new Date(atMs).toISOString(),
    messages,
  }));
  return { path: store.path, bytes, limitBytes: await store.limit(), images, skipped };
}
