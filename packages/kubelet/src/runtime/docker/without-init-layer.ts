import { pipeline, Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { extract, type Header, pack } from 'tar-stream';

/** What Docker adds to the files of every container. */
const ADDED = /^(\.dockerenv|dev\/(console|pts|shm)|etc\/(hostname|hosts|mtab|resolv\.conf))\/?$/;
const ADDED_FOLDERS = /^(dev|etc|proc|sys)\/$/;

/**
 * Removes Docker's own files from a container's export. Their folders stay if the image has files in them.
 */
export function withoutInitLayer(archive: Readable): Readable {
  const [entries, result] = [extract(), pack()];
  const copy = async () => {
    let folder: Header | undefined;
    for await (const entry of entries) {
      const { header } = entry;
      if (ADDED_FOLDERS.test(header.name)) folder = header;
      if (header === folder || ADDED.test(header.name)) {
        entry.resume();
        continue;
      }

      if (folder !== undefined && header.name.startsWith(folder.name)) result.entry(folder, '');
      folder = undefined;
      await finished(entry.pipe(result.entry(header)));
    }
    result.finalize();
  };

  pipeline(archive, entries as unknown as NodeJS.WritableStream, (error) => error && result.destroy(error));
  copy().catch((error: Error) => result.destroy(error));
  return Readable.from(result).once('close', () => archive.destroy());
}
