import { generateKeyPairSync } from 'node:crypto';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LabFolder } from './folder.ts';

/**
 * Copies the lab's private SSH keys (the host key and root's key) to a node, generating them if they do not exist yet. The node derives the
 * public keys from them.
 */
export async function writeSshKeys(folder: LabFolder, node: string): Promise<void> {
  await mkdir(join(folder.config(node), 'pki'), { recursive: true, mode: 0o700 });
  for (const file of ['pki/ssh-root.key', 'pki/ssh-host.key']) {
    const own = join(folder.path, file);
    if (!existsSync(own)) {
      // Use ECDSA, because OpenSSH can read such keys in the standard PEM format.
      const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      await writeFile(own, privateKey.export({ type: 'sec1', format: 'pem' }), { mode: 0o600 });
    }
    await copyFile(own, join(folder.config(node), file));
  }
}
