/** Downloads tools with the user's consent, and keeps them in a cache that all labs share. */
import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtempDisposable } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { harmless, must } from '@kubelab/component-base';
import { makeFolder, renameDurably, syncFiles } from '@kubelab/component-base/durable-files';
import { ask } from '../terminal.ts';
import { userCache } from '../user-folders.ts';
import { download, unpackEntry } from './download.ts';
import { type Platform, releaseOf, type ToolName } from './releases.ts';

/** Whether a tool may be downloaded. Without a terminal, `ask` means no. */
export type Consent = 'yes' | 'ask' | 'no';

export function cachedPath(name: ToolName, version: string, { platform, arch }: Platform = process): string {
  return join(userCache(), `${name}-${version}-${platform}-${arch}`, name);
}

/**
 * Returns the path of a tool's release, downloading it if it is not cached. Returns undefined if the user
 * declines the download.
 */
export async function cachedRelease(
  name: ToolName,
  consent: Consent,
  platform: Platform = process,
): Promise<string | undefined> {
  const { version, url, entry } = releaseOf(name, process.env, platform);
  const path = cachedPath(name, version, platform);
  if (existsSync(path)) return path;
  const question = `${name} is not installed. Download ${url}? [Y/n] `;
  if (consent === 'no' || (consent === 'ask' && !(await agrees(question)))) return undefined;
  process.stderr.write(`Downloading ${name} ${version}\n`);
  const write = async (target: string) => {
    const file = entry === undefined ? target : `${target}.tar.gz`;
    await download(url, file, process.env);
    if (entry !== undefined && !(await unpackEntry(file, entry, target)))
      throw new Error(`${url} does not contain ${entry}`);
    await chmod(target, 0o755);
    return version;
  };
  return must(await keep(name, write, platform));
}

/** Adds a tool to the cache. `write` returns the tool's version, or undefined if it did not find the tool. */
export async function keep(
  name: ToolName,
  write: (target: string) => Promise<string | undefined>,
  platform: Platform = process,
): Promise<string | undefined> {
  await mkdir(userCache(), { recursive: true });
  await using scratch = await mkdtempDisposable(join(userCache(), 'incomplete-'));
  const version = await write(join(scratch.path, name));
  if (version === undefined) return undefined;
  const path = cachedPath(name, version, platform);
  await makeFolder(dirname(path));
  await syncFiles([join(scratch.path, name)]);
  await renameDurably(join(scratch.path, name), path);
  process.stderr.write(`Saved ${name} ${version} as ${path}\n`);
  return path;
}

/** Returns a hint on how to download a tool, for a user who has not agreed to the download. */
export function downloadHint(name: ToolName, action: string, platform: Platform = process): string {
  const { version, url } = releaseOf(name, process.env, platform);
  return `${action} to download ${version} from ${url}`;
}

/**
 * Asks a yes/no question on the terminal. Nothing is written to stdout, which may be piped into a program
 * that expects the tool's output.
 */
async function agrees(question: string): Promise<boolean> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return false;
  return /^(y|yes|)$/i.test(
    (await ask(question, process.stderr).catch(harmless('no answer means no'))) ?? 'no',
  );
}
