import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { cachedDataVersionTag } from 'node:v8';
import { crc32 } from 'node:zlib';
import { attempt } from '../../packages/component-base/src/errors.ts';

/** V8's compiled code for one file of a bundle. */
export interface CachedCode {
  readonly data: Buffer;
  /** How many runs, one after the other, have added their functions to `data`. */
  readonly runs: number;
}

/** A file starts with the checksum of the rest of the file, the checksum of the source text, and `runs`. */
const HEADER_BYTES = 16;
const [SOURCE_SUM_AT, RUNS_AT] = [4, 8];
/** The image build creates this file, so that containers do not write their own copies of the cache. */
const FINAL_FILE = 'final';
const ROOT_UID = 0;
const WRITABLE_BY_OTHERS = 0o022;

/**
 * Stores compiled code in a folder. V8 runs such code without checking that it is intact or that it belongs
 * to the source text, so this class checks both. It only reads files that the current user or root wrote.
 * Every failure is a cache miss.
 */
export class CodeCache {
  readonly #uid = process.geteuid?.() ?? ROOT_UID;
  readonly #own: string;
  /** Includes root's folder, because root builds the image, but its containers may run as another user. */
  readonly #readable: readonly string[];

  constructor(folder: string) {
    const folderOf = (uid: number) =>
      join(folder, `code-${process.version}-${cachedDataVersionTag()}-${uid}`);
    this.#own = folderOf(this.#uid);
    this.#readable = [...new Set([this.#own, folderOf(ROOT_UID)])];
  }

  read(name: string, sourceSum: number): CachedCode | undefined {
    for (const folder of this.#readable) {
      const file = attempt(() => this.#readTrusted(join(folder, name)));
      if (file === undefined || file.length <= HEADER_BYTES) continue;
      if (file.readUInt32LE(SOURCE_SUM_AT) !== sourceSum) continue;
      if (file.readUInt32LE(0) !== crc32(file.subarray(SOURCE_SUM_AT))) continue;

      return { data: file.subarray(HEADER_BYTES), runs: file.readUInt32LE(RUNS_AT) };
    }
    return undefined;
  }

  #readTrusted(path: string): Buffer | undefined {
    // Without O_NONBLOCK, opening a named pipe would wait forever.
    const fd = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK);
    try {
      const stats = fs.fstatSync(fd);
      const isTrusted = [this.#uid, ROOT_UID].includes(stats.uid) && (stats.mode & WRITABLE_BY_OTHERS) === 0;
      return isTrusted && stats.isFile() ? fs.readFileSync(fd) : undefined;
    } finally {
      fs.closeSync(fd);
    }
  }

  /** Creates the folder, and returns whether files can be written to it. */
  prepare(): boolean {
    const prepared = attempt(() => {
      // Under sudo, a new parent folder would belong to root, and the user could not add a folder to it.
      if (!fs.existsSync(this.#own)) {
        fs.mkdirSync(this.#own, { mode: 0o755 });
        // The bundle's owner must be able to delete root's files with it.
        const { uid, gid } = fs.statSync(dirname(this.#own));
        if (this.#uid === ROOT_UID && uid !== ROOT_UID) fs.lchownSync(this.#own, uid, gid);
      }
      fs.accessSync(this.#own, fs.constants.W_OK);
      return !fs.existsSync(join(this.#own, FINAL_FILE));
    });
    return prepared === true;
  }

  write(name: string, sourceSum: number, { data, runs }: CachedCode): void {
    const file = Buffer.concat([Buffer.alloc(HEADER_BYTES), data]);
    file.writeUInt32LE(sourceSum, SOURCE_SUM_AT);
    file.writeUInt32LE(runs, RUNS_AT);
    file.writeUInt32LE(crc32(file.subarray(SOURCE_SUM_AT)));

    const temporary = join(this.#own, `${name}.${process.pid}`);
    // The cache only saves time, so a full disk is not an error.
    attempt(() => {
      try {
        fs.writeFileSync(temporary, file, { flag: 'wx', mode: 0o644 });
        fs.renameSync(temporary, join(this.#own, name));
      } finally {
        fs.rmSync(temporary, { force: true });
      }
    });
  }
}
