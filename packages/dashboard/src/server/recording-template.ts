import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PageBuild } from './page-build.ts';

/** The page without a recording, beside the built page. */
export const TEMPLATE_FILE = 'recording.html';

/** In a checkout this builds the page if its sources have changed. */
export async function recordingTemplate(): Promise<string> {
  const build = new PageBuild();
  const state = await build.finished();
  if (typeof state === 'object') throw new Error(`the dashboard could not be built: ${state.error}`);
  return readFile(join(build.folder, TEMPLATE_FILE), 'utf8');
}
