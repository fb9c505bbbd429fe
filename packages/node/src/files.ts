/** Writes a node's configuration files and scripts. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

/** The contents of files by their paths. */
export type Files = Readonly<Record<string, string>>;

const PRIVATE = /\.(pem|key)$|^\/run\/.*\.env$|kubelet\.conf$/;

/**
 * Writes the files below `root`. Scripts are made executable, and keys and kubelab's environment files are
 * readable only by root.
 */
export async function writeFiles(root: string, files: Files): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    const mode = PRIVATE.test(path) ? 0o600 : text.startsWith('#!') ? 0o755 : 0o644;
    await mkdir(join(root, dirname(path)), { recursive: true });
    await writeFile(join(root, path), text, { mode });
  }
}
