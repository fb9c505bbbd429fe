/** Asks the compiler whether one version of the packages accepts the calls that were valid for another. */
import { spawnSync } from 'node:child_process';
import {
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const ROOT = join(import.meta.dirname, '../..');

/**
 * Compares the packages in two checkouts. `names` lists the exports of each entry point. Returns the compiler's
 * explanation for each export that rejects a released call.
 */
export function brokenCalls(
  released: string,
  current: string,
  names: ReadonlyMap<string, readonly string[]>,
): string[] {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'kubelab-signatures-'));
  const folder = temporary.path;
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  write(join(folder, 'package.json'), '{ "type": "module" }');

  // Each version gets a module that exports all its entry points.
  const entries = [...names.keys()].map((entry, index) => `export * as entry${index} from '${entry}';`);
  copyPackages(released, join(folder, 'released'), (source) => withOpaqueClasses(withOptionalFlags(source)));
  copyPackages(current, join(folder, 'current'), withOptionalFlags);
  for (const version of ['released', 'current']) write(join(folder, version, 'index.ts'), entries.join('\n'));

  // Each export gets one line, so that an error's line number identifies it.
  const checks = [...names].flatMap(([entry, some], index) =>
    some.map((name) => ({ title: `${entry} ${name}`, path: `entry${index}.${name}` })),
  );
  const lines = [
    ...checks.map(({ path }) => `current.${path} satisfies Calls<typeof released.${path}>;`),
    `import type { Calls } from ${JSON.stringify(join(import.meta.dirname, 'calls.ts'))};`,
    `import type * as released from './released/index.ts';`,
    `import * as current from './current/index.ts';`,
  ];
  write(join(folder, 'check.ts'), lines.join('\n'));

  return compile(folder).map((error) =>
    error.replace(/^check\.ts\((\d+),\d+\)/, (place, line) => checks[Number(line) - 1]?.title ?? place),
  );
}

/** Copies the sources, and tells the compiler not to check them, which would take several times as long. */
function copyPackages(from: string, to: string, change: (source: string) => string): void {
  for (const manifest of globSync('{packages/*,tests/sim}/package.json', { cwd: from })) {
    const [source, copy] = [join(from, dirname(manifest)), join(to, dirname(manifest))];
    for (const path of globSync('**/*.{ts,json}', {
      cwd: source,
      exclude: ['**/node_modules', '**/*.test.ts'],
    })) {
      const text = readFileSync(join(source, path), 'utf8');
      write(join(copy, path), path.endsWith('.ts') ? `// @ts-nocheck\n${change(text)}` : text);
    }

    // Leave out the version. The compiler would use only one of two packages with the same name and version.
    const { name, exports } = JSON.parse(readFileSync(join(from, manifest), 'utf8')) as Record<
      string,
      string
    >;
    write(join(copy, 'package.json'), JSON.stringify({ name, type: 'module', exports }));
    const link = join(to, 'node_modules', String(name));
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(copy, link);
  }
}

/** Makes every parsed flag optional. A caller gets them from `parseFlags`, which adds the defaults of new flags. */
function withOptionalFlags(source: string): string {
  return source.replace(
    /^export type Flags</m,
    'export type Flags<S> = Partial<AllFlags<S>>; type AllFlags<',
  );
}

/**
 * Makes the name of each class mean `any` where it is used as a type. A caller gets its instances from the
 * current version, and the compiler never lets two copies of a class with private fields stand for each other.
 */
function withOpaqueClasses(source: string): string {
  const alias = '$1type $3<A = any, B = any, C = any, D = any> = any; $1const $3 = $3_; $2 $3_';
  const inDefaultValue = /(?<=[(,]\s*\w+ = new )\w+(?=\()/g;
  return source
    .replaceAll(/^(export )?((?:abstract )?class) (\w+)/gm, alias)
    .replaceAll(inDefaultValue, '($& as any)');
}

/** Returns the compiler's errors. */
function compile(folder: string): string[] {
  const config = { extends: join(ROOT, 'tsconfig.json'), include: ['check.ts'] };
  write(join(folder, 'tsconfig.json'), JSON.stringify(config));
  const args = [join(ROOT, 'node_modules/typescript/bin/tsc'), '--pretty', 'false', '--checkers', '1'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: folder,
    encoding: 'utf8',
    maxBuffer: Infinity,
  });

  const errors = stdout.replaceAll(`${folder}/`, '').match(/^\S.*(\n .*)*/gm) ?? [];
  if (status !== 0 && errors.length === 0) throw new Error(`the compiler failed: ${stderr}`);
  return errors;
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
