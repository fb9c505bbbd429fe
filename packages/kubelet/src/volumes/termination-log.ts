/** The file in which a container leaves its termination message. */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errorMessage } from '@kubelab/component-base';

const MESSAGE_BYTES_MAX = 4096;

export function createTerminationLog(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, '');
  chmodSync(path, 0o666); // the container may run as any user
}

/** Reads only the end of the file, because a container can make it arbitrarily large. */
export async function readTerminationLog(path: string): Promise<string> {
  try {
    const file = await open(path);
    try {
      const position = Math.max(0, (await file.stat()).size - MESSAGE_BYTES_MAX);
      const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(MESSAGE_BYTES_MAX), position });
      return buffer.toString('utf8', 0, bytesRead);
    } finally {
      await file.close();
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    return `Error on reading termination log ${path}: ${errorMessage(error)}`;
  }
}
