/**
 * The README quotes figures from other pages. These tests fail when one of those changes and the README does
 * not.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read } from './excerpts.ts';

function rowsOf(page: string): string[][] {
  return read(page)
    .split('\n')
    .filter((line) => line.startsWith('| '))
    .map((line) =>
      line
        .replaceAll('**', '')
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
}

const numbersIn = (text = '') => (text.match(/\d+(?:[.,]\d+)*/g) ?? []).map(String);

/** Returns the result column of the README table row whose title matches. */
function quoted(title: RegExp): string {
  const [, result] = rowsOf('README.md').find(([first = '']) => title.test(first)) ?? [];
  assert.ok(result !== undefined, `the README has no row that matches ${title}`);
  return result;
}

/** Returns the number in the result column of a row of bench/README.md. */
function measured(measurement: string): string | undefined {
  const [, , result] = rowsOf('bench/README.md').find(([, title]) => title === measurement) ?? [];
  assert.ok(result !== undefined, `bench/README.md has no result for "${measurement}"`);
  return numbersIn(result)[0];
}

const percent = (measurement: string) => (100 * Number(measured(measurement))).toFixed(0);

function figure(text: string, pattern: RegExp): string {
  const found = pattern.exec(text)?.[1];
  assert.ok(found !== undefined, `"${text}" does not match ${pattern}`);
  return found;
}

const CHECKS: readonly (readonly [title: RegExp, expected: () => (string | undefined)[]])[] = [
  [/first pod/, () => [percent('time until a first pod is Ready, relative to a standalone node')]],
  [/control plane/, () => ['memory of all processes', 'idle CPU use of all processes'].map(percent)],
  [
    /start a default lab/,
    () => ['netns', 'docker'].map((name) => measured(`time to start a lab with \`${name}\``)),
  ],
  [/killed node/, () => [measured("time to replace a killed node's pods")]],
  [
    /conformance suite/,
    () => {
      const [, result] =
        rowsOf('docs/results/conformance.md').find(([run]) => run?.endsWith('(`conformance`)')) ?? [];
      return numbersIn(result).slice(0, 2);
    },
  ],
];

for (const [title, expected] of CHECKS)
  test(`the README's figures for ${title} equal those of their source`, () =>
    assert.deepEqual(numbersIn(quoted(title)), expected()));

test("every row in the README's table of figures is checked", () => {
  const table = read('README.md')
    .split('\n\n')
    .find((block) => block.startsWith('|') && block.includes('(bench/README.md)'));
  const rows = table?.split('\n').slice(2) ?? [];
  assert.equal(rows.length, CHECKS.length);
});

test('the manual states the Node.js version that package.json requires', () => {
  const { engines } = JSON.parse(read('package.json')) as { engines: { node: string } };
  for (const page of ['README.md', 'CONTRIBUTING.md', 'docs/machines.md', 'docs/library.md'])
    assert.equal(`>=${figure(read(page), /Node\.js (\d+)/)}`, engines.node, page);
});
