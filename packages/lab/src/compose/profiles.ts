/**
 * Records the nodes that were added to a Compose lab in its `.env` file. Compose's `stop`, `down` and `up`
 * ignore the containers of inactive profiles, so they would otherwise leave such a node running, with its data.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ifMissing } from '@kubelab/component-base/errors';

const LINE = /^[ \t]*(?:export +)?COMPOSE_PROFILES *= *["']?([^"'#\r\n]*)[^\r\n]*(\r?\n|$)/m;

type Change = (profiles: readonly string[]) => readonly string[];

/** Returns the text of a `.env` file with changed profiles. Other lines stay as they are. Pure. */
export function withProfiles(text: string, change: Change): string {
  const [line, list = '', end = ''] = LINE.exec(text) ?? [];
  const before = list.split(/[\s,]+/).filter(Boolean);
  const after = [...new Set(change(before))];
  if (after.join() === before.join()) return text;

  const wanted = after.length === 0 ? '' : `COMPOSE_PROFILES=${after.join()}${end || '\n'}`;
  if (line !== undefined) return text.replace(LINE, () => wanted);
  return `${text}${/[^\n]$/.test(text) ? '\n' : ''}${wanted}`;
}

/** Changes the profiles in the project's `.env` file, and returns the file's path if it was written. */
export async function changeProfiles(project: string, change: Change): Promise<string | undefined> {
  const path = join(project, '.env');
  const text = (await readFile(path, 'utf8').catch(ifMissing)) ?? '';
  const changed = withProfiles(text, change);
  if (changed === text) return undefined;

  // Writing in place keeps the file's owner and mode, and a symbolic link.
  await writeFile(path, changed, { flush: true });
  return path;
}
