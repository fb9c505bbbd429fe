import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PageBuild } from './page-build.ts';

/** The HTML template for recordings, which is stored next to the built UI. */
export const TEMPLATE_FILE = 'recording.html';

/**
 * Returns the HTML template for recordings. In a checkout, rebuilds the UI first if its sources have changed.
 */
export async function recordingTemplate(): Promise<string> {
  const build = new PageBuild();
  const state = await build.finished();
  if (typeof state === 'object') throw new Error(`the dashboard could not be built: ${state.error}`);
  return readFile(join(build.folder, TEMPLATE_FILE), 'utf8');
}
