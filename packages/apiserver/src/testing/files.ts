import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = mkdtempSync(join(tmpdir(), 'kubelab-flag-files-'));
process.once('exit', () => rmSync(root, { recursive: true, force: true }));

/**
 * Writes `content` to a file in a new folder, next to the files in `beside`, and returns its path for use in
 * a flag. The files are removed on exit.
 */
export function fileWith(content: string | object, beside: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(root, 'flag-'));
  const file = typeof content === 'string' ? content : JSON.stringify(content);
  for (const [name, text] of Object.entries({ file, ...beside })) writeFileSync(join(folder, name), text);
  return join(folder, 'file');
}

export function kubeconfigFor(server: string): string {
  return fileWith({ clusters: [{ name: 'c', cluster: { server } }] });
}
