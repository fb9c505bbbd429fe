/** Finds lessons in folders, and reads their files. */
import { globSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, posix, relative, resolve, sep } from 'node:path';
import { errorMessage, hasCode, nearest, UsageError } from '@kubelab/component-base';
import { decodeText } from '@kubelab/component-base/text';
import { type Asset, parseScenario, parseStructure, type Scenario } from './core/scenario.ts';

/** The root folder of the checkout or the installed package. */
export const ROOT = resolve(import.meta.dirname, '../../..');
const COURSE = join(ROOT, 'lessons');

const TEXT_BYTES_MAX = 256 << 10;
const ASSETS_BYTES_MAX = 64 << 20;
const COURSE_DEPTH_MAX = 4;
/**
 * The assets that are copied by default. Authors who test their scripts in the lesson's folder often use a
 * file such as `assets/web.yaml` without listing it as an asset.
 */
const UNLISTED: Asset = {
  nodeIndex: 0,
  file: '**/*.{yaml,yml,json,sh}',
  target: '~/assets',
  chmod: undefined,
};

export interface Lesson extends Scenario {
  /** The name of a built-in lesson, or the folder of any other lesson. */
  readonly id: string;
  readonly folder: string;
}

export interface AssetFile {
  readonly nodeIndex: number;
  /** The file on this machine. */
  readonly source: string;
  /** The absolute path in the lab. */
  readonly path: string;
  readonly mode: number;
  readonly bytes: Buffer;
}

export function readLesson(path: string): Lesson {
  const folder = realpathSync(path);
  const id = dirname(folder) === COURSE ? basename(folder) : folder;
  return {
    ...parseFile(join(folder, 'index.json'), (text) => parseScenario(text, basename(folder))),
    id,
    folder,
  };
}

/** Reports whether the lesson is part of kubelab's built-in course. */
export function isBuiltIn({ folder }: Lesson): boolean {
  return lessonFolders().includes(folder);
}

/**
 * Returns the lesson folders in `folder`, in the order given by its `structure.json`, or else sorted by name.
 */
export function lessonFolders(folder = COURSE, depth = 0): string[] {
  if (exists(join(folder, 'index.json'))) return [folder];
  if (depth > COURSE_DEPTH_MAX || statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true)
    return [];
  const structure = join(folder, 'structure.json');
  const names = exists(structure)
    ? parseFile(structure, parseStructure)
    : readdirSync(folder)
        .filter((name) => !/^(\.|node_modules$)/.test(name))
        .toSorted();
  return [...new Set(names.flatMap((name) => lessonFolders(join(folder, name), depth + 1)))];
}

/** Resolves an argument, which is the name of a built-in lesson or a path, to lesson folders. */
export function foldersNamed(word: string): string[] {
  const names = lessonFolders().map((folder) => basename(folder));
  if (names.includes(word)) return [join(COURSE, word)];
  const path = resolve(word);
  const found = lessonFolders(basename(path) === 'index.json' ? dirname(path) : path);
  if (found.length > 0) return found;
  if (exists(path))
    throw new UsageError(`${word} contains no lesson`, 'a lesson is a folder with an index.json file');
  const near = nearest(word, names);
  throw new UsageError(
    `no lesson or folder named "${word}"`,
    near === undefined ? 'run "kubelab learn" to list the lessons' : `did you mean ${near}?`,
  );
}

/** Returns the folder of the next lesson in the course, or undefined if there is none. */
export function followingFolder({ folder }: Lesson): string | undefined {
  if (!exists(join(dirname(folder), 'structure.json'))) return undefined;
  const all = lessonFolders(dirname(folder)).map((each) => realpathSync(each));
  return all.includes(folder) ? all[all.indexOf(folder) + 1] : undefined;
}

/** Reads a Markdown file or a script that `index.json` references. */
export function readLessonFile(lesson: Lesson, name: string): string {
  return readTextFile(ownFile(lesson, join(lesson.folder, name)));
}

/** Returns the files that the lesson copies into the lab, and the patterns that match no file. */
export function readAssets(lesson: Lesson): { readonly files: AssetFile[]; readonly missing: string[] } {
  const cwd = join(lesson.folder, 'assets');
  const files: AssetFile[] = [];
  const missing: string[] = [];
  let byteCount = 0;
  for (const asset of lesson.assets.length > 0 ? lesson.assets : [UNLISTED]) {
    // Resolve any leading `../` separately from the glob, so that such a pattern works even if the `assets`
    // folder does not exist.
    const [, ups = '', pattern = ''] = /^((?:\.\.\/)*)(.*)$/.exec(asset.file) ?? [];
    const from = resolve(cwd, ups);
    const paths = globSync(pattern, { cwd: from })
      .map((name) => resolve(from, name))
      .filter(isFile);
    if (paths.length === 0 && asset !== UNLISTED) missing.push(asset.file);
    for (const path of paths) {
      const { size, mode } = statSync(isNamedAsset(cwd, path, asset) ? path : ownFile(lesson, path));
      byteCount += size;
      if (byteCount > ASSETS_BYTES_MAX)
        throw new Error(`the assets of ${lesson.id} are larger than ${ASSETS_BYTES_MAX >> 20} MiB`);
      const name = path.startsWith(cwd + sep) ? relative(cwd, path) : basename(path);
      files.push({
        nodeIndex: asset.nodeIndex,
        source: path,
        path: posix.resolve('/root', asset.target.replace(/^(~|\$HOME)/, '/root'), name),
        mode: modeOf(asset, mode),
        bytes: name.endsWith('.sh') ? Buffer.from(readTextFile(path)) : readFileSync(path),
      });
    }
  }
  return { files, missing };
}

function exists(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    // Paths come from a lesson's text, so they may not be valid file names.
    if (hasCode(error, 'ENOTDIR', 'ENAMETOOLONG', 'ELOOP', 'ERR_INVALID_ARG_VALUE')) return false;
    throw error;
  }
}

export function isFile(path: string): boolean {
  return exists(path) && statSync(path).isFile();
}

/**
 * Reports whether the file is inside the folder, and no part of its relative path is hidden. Symbolic links
 * are resolved.
 */
export function isVisibleIn(path: string, folder: string): boolean {
  return !relative(folder, realpathSync(path))
    .split(sep)
    .some((part) => part.startsWith('.'));
}

/** Reads a text file, and converts its line endings to LF for bash. */
export function readTextFile(path: string): string {
  if (statSync(path).size > TEXT_BYTES_MAX)
    throw new Error(`${path} is larger than ${TEXT_BYTES_MAX >> 10} KiB`);
  return decodeText(readFileSync(path), path).replaceAll(/\r\n?/g, '\n');
}

/**
 * Returns the path, or throws if the file is outside the lesson and its course. LEARN-4: outside files are
 * never copied into the lab, where a script could upload them anywhere.
 */
function ownFile({ folder }: Lesson, path: string): string {
  if (!isFile(path)) throw new Error(`${join(folder, 'index.json')} refers to ${path}, which is not a file`);
  const above = [dirname(folder), dirname(dirname(folder))];
  const courses = above.filter((each) => exists(join(each, 'structure.json')));
  if (![folder, ...courses].some((each) => isVisibleIn(path, each)))
    throw new Error(
      `${path} is outside the lesson and its course, or is a hidden file that is not listed by name in "details.assets"`,
    );
  return path;
}

/**
 * Reports whether the file is inside `assets` after resolving symlinks. A hidden file or folder, such as
 * `.vimrc`, is accepted only if the pattern lists it by name.
 */
function isNamedAsset(assets: string, path: string, { file }: Asset): boolean {
  const named = file.split('/');
  return relative(assets, realpathSync(path))
    .split(sep)
    .every((part) => !part.startsWith('.') || (part !== '..' && named.includes(part)));
}

function modeOf({ chmod = '' }: Asset, mode: number): number {
  if (/^[0-7]{3,4}$/.test(chmod)) return Number.parseInt(chmod, 8) & 0o777;
  return /\+\w*x/.test(chmod) || (mode & 0o100) !== 0 ? 0o755 : 0o644;
}

function parseFile<T>(path: string, parse: (text: string) => T): T {
  const text = readTextFile(path);
  try {
    return parse(text);
  } catch (error) {
    throw new Error(`${path}: ${errorMessage(error)}`, { cause: error });
  }
}
