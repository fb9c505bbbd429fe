import { dirname, join } from 'node:path';
import { importsOf, type SourceFile } from './source-files.ts';

/** Each of these functions lists the violations of one rule. Each entry starts with a file path. */

function importedPaths(file: SourceFile): string[] {
  return importsOf(file)
    .filter((specifier) => specifier.startsWith('.'))
    .map((specifier) => join(dirname(file.path), specifier));
}

/**
 * Returns the shortest import cycle through each file, skipping files that are part of an already listed
 * cycle.
 */
export function circles(files: readonly SourceFile[]): string[] {
  const imports = new Map(files.map((file) => [file.path, importedPaths(file)]));
  const listed = new Set<string>();
  return files.flatMap(({ path }) => {
    const circle = listed.has(path) ? undefined : wayBack(path, imports);
    if (circle === undefined) return [];
    for (const one of circle) listed.add(one);
    return [circle.join(' → ')];
  });
}

function wayBack(start: string, imports: ReadonlyMap<string, readonly string[]>): string[] | undefined {
  // The loop also visits the entries that it adds, so this is a breadth-first search.
  const ways = new Map([[start, [start]]]);
  for (const [path, way] of ways) {
    for (const next of imports.get(path) ?? []) {
      if (next === start) return [...way, start];
      if (!ways.has(next)) ways.set(next, [...way, next]);
    }
  }
  return undefined;
}

/**
 * Finds the imports between the files and folders in `root` that do not go down to a lower layer. `layers`
 * lists their names from the bottom up. Tests are exempt.
 */
export function upwardImports(
  files: readonly SourceFile[],
  root: string,
  layers: readonly (readonly string[])[],
): string[] {
  const nameOf = (path: string) => path.slice(root.length).split('/')[0] ?? '';
  const layerOf = (path: string) => layers.findIndex((names) => names.includes(nameOf(path)));
  return files
    .filter(({ path, isTest }) => path.startsWith(root) && !isTest)
    .flatMap((file) => {
      if (layerOf(file.path) < 0) return [`${file.path} has no layer`];
      return importedPaths(file)
        .filter((target) => target.startsWith(root) && nameOf(target) !== nameOf(file.path))
        .filter((target) => layerOf(target) >= layerOf(file.path))
        .map((target) => `${file.path} imports ${target}`);
    });
}

/**
 * Finds array and object literals that are spread directly. A literal that is filtered, mapped or indexed
 * first is allowed.
 */
export function spreadsOfLiterals(files: readonly SourceFile[]): string[] {
  return files.flatMap(({ path, text }) =>
    [...text.matchAll(/(?<=[\s([{])\.\.\.[[{]/g)]
      .filter(({ index }) => /^\s*[,)\]}]/.test(text.slice(endOfBrackets(text, index + 3))))
      .map(({ index }) => `${path}:${lineAt(text, index)}`),
  );
}

function endOfBrackets(text: string, start: number): number {
  const tokens = /\/\/.*|'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|([[{])|([\]}])/g;
  let depth = 0;
  for (const { 1: opens, 2: closes, index } of text.slice(start).matchAll(tokens)) {
    if (opens !== undefined) depth++;
    if (closes !== undefined && --depth === 0) return start + index + 1;
  }
  return text.length;
}

/**
 * `optional/<name>/` may only be imported from inside `optional/`: by `parts.ts` and by other parts. Tests
 * are exempt.
 */
export function importsOfOptionalParts(files: readonly SourceFile[]): string[] {
  return files
    .filter(({ path, isTest }) => path.startsWith('packages/') && !isTest)
    .flatMap((file) =>
      importedPaths(file).flatMap((target) => {
        const folder = /^(.*\/optional\/)[^/]+\//.exec(target)?.[1];
        if (folder === undefined) return [];
        const inside = file.path.startsWith(folder) ? file.path.slice(folder.length) : '';
        return inside === 'parts.ts' || inside.includes('/') ? [] : [`${file.path} imports ${target}`];
      }),
    );
}

const ONLY_RUNS_MEMBER =
  /^export (async )?function main\(argv[^{]*\{ (return|await) runComponent\(\w+, argv\); \} if \(import\.meta\.main\)[^;]*;$/;

/**
 * Finds entry files that do more than call `runComponent`. An extra line is allowed if the comment above it
 * explains why the line affects the whole process.
 */
export function mainsThatDoMore(files: readonly SourceFile[]): string[] {
  return files
    .filter(
      ({ isTest, path, text }) => !isTest && path.startsWith('packages/') && /\brunComponent\(/.test(text),
    )
    .filter(({ text }) => {
      const code = text
        .replaceAll(/^ *\/\/.*\bprocess\b.*\n(?: *\/\/.*\n)*(?!.*runComponent\().*\n/gm, '')
        .replaceAll(/\/\*[^]*?\*\/|^ *\/\/.*|^(?:import|export (?:type )?[{*])[^;]*;/gm, '');
      return !ONLY_RUNS_MEMBER.test(code.replaceAll(/\s+/g, ' ').trim());
    })
    .map(({ path }) => path);
}

/**
 * Finds module-level `let` variables that lack a comment explaining why the state is global. Such state needs
 * a reason, because all components in a process share it. A comment counts if it contains the word "process"
 * or "page".
 */
export function unexplainedModuleState(files: readonly SourceFile[]): string[] {
  return files
    .filter(({ path, isTest }) => path.startsWith('packages/') && !isTest)
    .flatMap(({ path, text }) =>
      [...text.matchAll(/^((?:(?:\/\/|\/\*\*| \*).*\n)*)(?:(?:export )?let .*\n)+/gm)]
        .filter(([, comment = '']) => !/\b(process|page)\b/i.test(comment))
        .map(({ index }) => `${path}:${lineAt(text, index)}`),
    );
}

function lineAt(text: string, index: number): number {
  return text.slice(0, index).split('\n').length;
}
