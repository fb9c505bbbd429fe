/** The moment of the last fault that a command caused. The page notices a fault up to a second later, and counts from this moment. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** It is in the lab's folder of images, which the control service of every driver reaches. */
const FILE = 'last-fault.json';

export interface LastFault {
  readonly member: string;
  /** Milliseconds since 1970. */
  readonly atMs: number;
}

/** A fault is caused even where it cannot be noted. */
export async function noteFault(images: string, member: string): Promise<void> {
  await writeFile(join(images, FILE), JSON.stringify({ member, atMs: Date.now() })).catch(() => undefined);
}

export async function lastFault(images: string): Promise<LastFault | undefined> {
  return readFile(join(images, FILE), 'utf8')
    .then((text) => JSON.parse(text) as LastFault)
    .catch(() => undefined);
}
