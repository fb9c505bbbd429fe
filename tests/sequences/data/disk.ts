/** A small disk for a lab's home folder: ext4 on a loop device, whose image is a sparse file. */
import { mkdtemp, readFile, rm, statfs, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { execute, must } from '../../support/lab.ts';

const SIZE_BYTES = 2 ** 30;

export async function run(program: string, ...words: string[]): Promise<string> {
  return must(`${program} ${words.join(' ')}`, await execute(program, words));
}

export class Disk {
  readonly path: string;
  readonly #images: string;
  #generation = 0;

  private constructor(path: string, images: string) {
    this.path = path;
    this.#images = images;
  }

  /** Mounts a new disk over the folder, with a copy of the folder's files. */
  static async mount(path: string): Promise<Disk> {
    // In memory, the lab's many syncs cost nothing.
    const { bavail, bsize } = await statfs('/dev/shm');
    const parent = bavail * bsize > 4 * SIZE_BYTES ? '/dev/shm' : tmpdir();
    const disk = new Disk(path, await mkdtemp(join(parent, 'kubelab-disk-')));

    await run('truncate', `--size=${SIZE_BYTES}`, disk.#image(0));
    await run('mkfs.ext4', '-q', '-m', '0', '-b', '4096', '-d', path, disk.#image(0));
    await run('mount', '-o', 'loop', disk.#image(0), path);
    return disk;
  }

  /** Makes the file system commit its journal, as any program does that syncs a file of its own. */
  async commit(): Promise<void> {
    await writeFile(join(this.path, '.other'), 'other', { flush: true });
  }

  /** Copies what has reached the device, without a sync. */
  async copy(): Promise<void> {
    const device = basename((await run('findmnt', '-no', 'SOURCE', this.path)).trim());
    const writes = async () => {
      const fields = (await readFile(`/sys/block/${device}/stat`, 'utf8')).trim().split(/\s+/);
      return { done: fields[4], isIdle: fields[8] === '0' };
    };

    // If the kernel writes meanwhile, the copy is a state that the device never had.
    const copyAtRest = async () => {
      const before = await writes();
      await run('cp', '--sparse=always', this.#image(this.#generation), this.#image(this.#generation + 1));
      const after = await writes();
      return before.isIdle && after.isIdle && before.done === after.done;
    };
    await eventually('the disk is copied between two writes', copyAtRest, 60_000);
  }

  async switchToCopy(): Promise<void> {
    await run('umount', '--lazy', this.path);
    await rm(this.#image(this.#generation++));
    await run('mount', '-o', 'loop', this.#image(this.#generation), this.path);
  }

  async freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.path);
    return bavail * bsize;
  }

  async remove(): Promise<void> {
    await run('umount', '--lazy', this.path);
    await rm(this.#images, { recursive: true });
  }

  #image(generation: number): string {
    return join(this.#images, String(generation));
  }
}
