import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readExportList } from '../export-list.ts';
import { brokenCalls } from './compare.ts';

const ROOT = join(import.meta.dirname, '../..');
/** The commit of the last release. */
const RELEASE = '8107e705';
const LIST = 'scripts/released-exports.txt';

const isMissing = spawnSync('git', ['-C', ROOT, 'cat-file', '-e', RELEASE]).status !== 0;

test('every released export accepts the arguments that it accepted in the last release', {
  skip: isMissing && `this clone does not have the commit ${RELEASE}`,
}, () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kubelab-release-'));
  const unpack = `git -C "$0" archive ${RELEASE} packages tests/sim ${LIST} | tar -x`;
  execFileSync('sh', ['-ec', unpack, ROOT], { cwd: folder.path });

  const broken = brokenCalls(folder.path, ROOT, readExportList(join(folder.path, LIST)));
  // The compiler's lines can be thousands of characters long, and the cause is at their start or end.
  const report = broken.join('\n').replaceAll(/^(.{120}).{3,}(.{120})$/gm, '$1 … $2');
  assert.ok(broken.length === 0, report);
});

/** In the newer version, `NEW` is a required field, and `OPTIONAL` an optional one. */
const EXAMPLE = `
  interface Options { a: string; NEW }
  export function plain(options: Options) {}
  export function generic<T>(value: T, options: { nested: Options[] }) { return value; }
  export class Constructed { constructor(options: Options) {} }
  export class WithMethod { #own = 1; run(options: Options) {} }
  export async function factory(): Promise<{ run(options: Options): void }> { return { run() {} }; }
  export function callback(make: () => Options) {}
  export function optional(options: { a: string; OPTIONAL }) {}
  export function result(): Options { return null as never; }
  export class Grown { #own = 1; static of() { return new Grown(); } NEW }
  export function instance(grown: Grown, other = new Grown()) {}
`.replaceAll(/^ +/gm, '');

test('an argument that gains a required field is reported, and compatible changes are not', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kubelab-example-'));
  const checkout = (name: string, source: string) => {
    const path = join(folder.path, name, 'packages/example');
    mkdirSync(path, { recursive: true });
    writeFileSync(
      join(path, 'package.json'),
      '{ "name": "example", "version": "0.1.0", "exports": "./a.ts" }',
    );
    writeFileSync(join(path, 'a.ts'), source);
    return join(folder.path, name);
  };
  const older = checkout('older', EXAMPLE.replaceAll(/NEW|OPTIONAL/g, ''));
  const newer = checkout('newer', EXAMPLE.replaceAll('NEW', 'b: number').replace('OPTIONAL', 'b?: number'));

  const names = EXAMPLE.match(/(?<=(function|class) )\w+/g) ?? [];
  assert.deepEqual(
    brokenCalls(older, newer, new Map([['example', names]])).map(
      (error) => /^example (\w+)/.exec(error)?.[1],
    ),
    ['plain', 'generic', 'Constructed', 'WithMethod', 'factory', 'callback'],
  );
});
