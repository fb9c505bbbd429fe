import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = mkdtempSync(join(tmpdir(), 'kubelab-flag-files-'));
process.once('exit', () => rmSync(root, { recursive: true, force: true }));

/** The path of a new file for a flag, in a folder of its own with the files of `beside`. All are removed when the process ends. */
export function fileWith(content: string | object, beside: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(root, 'flag-'));
  const file = typeof content === 'string' ? content : JSON.stringify(content);
  for (const [name, text] of Object.entries({ file, ...beside })) writeFileSync(join(folder, name), text);
  return join(folder, 'file');
}

export function kubeconfigFor(server: string): string {
  return fileWith({ clusters: [{ name: 'c', cluster: { server } }] });
}
