import { closeSync, constants, openSync, write, writeSync } from 'node:fs';
import { type FileHandle, open, readdir, readFile, rename } from 'node:fs/promises';
import { BlockWriter } from './block-writer.ts';
import type { Disk, DiskFile } from './disk.ts';
import { AdaptiveWait } from './adaptive-wait.ts';
import { makeFolder, syncFolder } from './durable-files.ts';
import { ifMissing } from './errors.ts';
import { removeTree } from './remove-tree.ts';

const ZEROES = new Uint8Array(1 << 20);
/**
 * Writes up to this size go to the page cache synchronously, which is faster than handing them to another
 * thread. Syncing to disk can be slow, so it always runs in another thread.
 */
const DIRECT_WRITE_BYTES_MAX = 1 << 16;

/** The machine's file system. */
export const realDisk: Disk = {
  async open(path, options = {}) {
    let flags = constants.O_RDWR;
    if (options.create === true) flags |= constants.O_CREAT;
    if (options.truncate === true) flags |= constants.O_TRUNC;
    return realFile(await open(path, flags, 0o600), path);
  },
  readFile: (path) => readFile(path).catch(ifMissing),
  list: async (path) => (await readdir(path).catch(ifMissing))?.sort() ?? [],
  makeFolder: (path) => makeFolder(path, { mode: 0o700 }),
  rename,
  remove: removeTree,
  syncFolder,
};

function realFile(handle: FileHandle, path: string): DiskFile {
  let synced: number | undefined;
  // Returns a descriptor opened with O_DSYNC, so writes are durable when they return. This needs one system
  // call instead of a write and an fdatasync, and takes 20% less time.
  const syncedFd = (): number => (synced ??= openSync(path, constants.O_RDWR | constants.O_DSYNC));
  // `BlockWriter` bypasses the page cache, which makes a durable write another 20% faster. Not every file
  // system supports that.
  let blocks: BlockWriter | undefined;
  let mayHaveBlocks = true;
  const blockWriter = (): BlockWriter | undefined => {
    if (mayHaveBlocks) blocks = BlockWriter.open(path);
    mayHaveBlocks = false;
    return blocks;
  };
  return {
    size: async () => (await handle.stat()).size,
    async read(position, length) {
      const buffer = Buffer.allocUnsafe(length);
      let done = 0;
      while (done < length) {
        const { bytesRead } = await handle.read(buffer, done, length - done, position + done);
        if (bytesRead === 0) break;
        done += bytesRead;
      }
      return buffer.subarray(0, done);
    },
    async write(position, data) {
      blocks?.forget();
      if (data.length <= DIRECT_WRITE_BYTES_MAX) return writeNow(handle.fd, data, position);
      let done = 0;
      while (done < data.length) {
        const { bytesWritten } = await handle.write(data, done, data.length - done, position + done);
        done += bytesWritten;
      }
    },
    writeSynced(position, data, mayBlock) {
      if (!mayBlock || data.length > DIRECT_WRITE_BYTES_MAX || !adaptiveWait.mayBlock()) {
        blocks?.forget();
        return writeOnThread(syncedFd(), data, position);
      }
      const startedMs = performance.now();
      if (blockWriter()?.writeNow(position, data) !== true) {
        blocks?.forget();
        writeNow(syncedFd(), data, position);
      }
      adaptiveWait.took(performance.now() - startedMs);
      return undefined;
    },
    async preallocate(length) {
      blocks?.forget();
      const from = (await handle.stat()).size;
      for (let at = from; at < length; at += ZEROES.length) {
        await handle.write(ZEROES, 0, Math.min(ZEROES.length, length - at), at);
      }
    },
    truncate: (length) => {
      blocks?.forget();
      return handle.truncate(length);
    },
    sync: () => handle.datasync(),
    close: () => {
      if (synced !== undefined) closeSync(synced);
      blocks?.close();
      return handle.close();
    },
  };
}

/**
 * A synchronous write that takes longer than this counts as slow, which means that a worker thread would have
 * been the better choice.
 *
 * Handing a write to another thread costs 60 µs on an idle machine, and several times as much on a busy one.
 * The limit also allows for fast disks appearing slower on a busy machine.
 */
const QUICK_WRITE_MS = 0.5;
/**
 * One instance is shared by the whole process. A blocking write delays every component in the process, and
 * the components' files are usually on the same disk.
 */
const adaptiveWait = new AdaptiveWait(QUICK_WRITE_MS);

function writeNow(fd: number, data: Uint8Array, position: number): void {
  for (let done = 0; done < data.length;)
    done += writeSync(fd, data, done, data.length - done, position + done);
}

/** Uses the callback API, because `fs/promises` takes 37 µs longer per call. */
function writeOnThread(fd: number, data: Uint8Array, position: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const next = (done: number): void =>
      write(fd, data, done, data.length - done, position + done, (error, written) => {
        if (error !== null) reject(error);
        else if (done + written < data.length) next(done + written);
        else resolve();
      });
    next(0);
  });
}
