/**
 * Part of the bundle's loader. The same bundle runs from `.cache/members/HASH` in a checkout, and from `dist`
 * in the package and the image, so it finds out where it is when it starts.
 */
import { basename, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

const BUNDLE = import.meta.dirname;

/** The folder that contains `packages` and `proto`. */
export const ROOT = resolve(BUNDLE, basename(BUNDLE) === 'dist' ? '..' : '../../..');
export const ROOT_URL = pathToFileURL(`${ROOT}/`).href;

/** An installed package belongs to its package manager, so the launcher names the user's cache folder. */
export const CACHE_FOLDER = ROOT.includes('/node_modules/') ? process.env['NODE_COMPILE_CACHE'] : BUNDLE;
