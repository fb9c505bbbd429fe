import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * Records which containers are cut off. The engine does not know it for a node, whose packets are dropped inside its container. The marks
 * are files in the lab's folder of images, which both the command line and the dashboard's control service can access.
 */
export class CutMarks {
  readonly #folder: string;

  constructor(images: string) {
    this.#folder = join(images, 'cut');
  }

  async list(): Promise<ReadonlySet<string>> {
    // The folder does not exist until a member was cut off.
    return new Set(await readdir(this.#folder).catch(() => []));
  }

  async set(member: string, isCut: boolean): Promise<void> {
    const file = join(this.#folder, member);
    if (!isCut) return rm(file, { force: true });
    await mkdir(this.#folder, { recursive: true });
    await writeFile(file, '');
  }
}
