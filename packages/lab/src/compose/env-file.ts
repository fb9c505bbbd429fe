/** Edits the `.env` file of a Compose lab, which applies to every later `docker compose` command. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';

const lineOf = (name: string) =>
  new RegExp(String.raw`^[ \t]*(?:export +)?${name} *= *["']?([^"'#\r\n]*)[^\r\n]*(\r?\n|$)`, 'm');

/** Returns a variable's value in the text of a `.env` file, or an empty string. Pure. */
export function variableIn(text: string, name: string): string {
  return lineOf(name).exec(text)?.[1]?.trim() ?? '';
}

/** Returns the text with a changed variable, or without it if `value` is empty. Pure. */
export function withVariable(text: string, name: string, value: string): string {
  if (value === variableIn(text, name)) return text;

  const [line, , end = ''] = lineOf(name).exec(text) ?? [];
  const wanted = value === '' ? '' : `${name}=${value}${end || '\n'}`;
  if (line !== undefined) return text.replace(lineOf(name), () => wanted);
  return `${text}${/[^\n]$/.test(text) ? '\n' : ''}${wanted}`;
}

/**
 * Changes the active profiles, which are the lab's added nodes. Compose's `stop`, `down` and `up` ignore the
 * containers of inactive profiles, so they would otherwise leave such a node running, with its data. Pure.
 */
export function withProfiles(
  text: string,
  change: (profiles: readonly string[]) => readonly string[],
): string {
  const before = variableIn(text, 'COMPOSE_PROFILES')
    .split(/[\s,]+/)
    .filter(Boolean);
  const after = [...new Set(change(before))].join();
  return after === before.join() ? text : withVariable(text, 'COMPOSE_PROFILES', after);
}

export async function readEnvFile(project: string): Promise<string> {
  // Compose ignores a folder of this name, such as a Python environment.
  return (await readFile(join(project, '.env'), 'utf8').catch(expecting('ENOENT', 'EISDIR'))) ?? '';
}

export async function changeEnvFile(project: string, change: (text: string) => string): Promise<void> {
  const text = await readEnvFile(project);
  const changed = change(text);
  // Writing in place keeps the file's owner and mode, and a symbolic link.
  if (changed !== text) await writeFile(join(project, '.env'), changed, { flush: true });
}
