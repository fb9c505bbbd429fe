import assert from 'node:assert/strict';
import { longTest, test } from '@kubelab/component-base/testing';
import { read, ROOT } from '../../scripts/excerpts.ts';
import { execute } from '../support/lab.ts';
import { commandsOf, PAGES, quotationsOf } from './commands.ts';
import { commandsIn, PLAYS, testOf } from './plays.ts';

function flagsOf(command: string): string[] {
  const own = command.split(/ -- | #/)[0] ?? '';
  return [...own.matchAll(/ (--[a-z][a-z-]*)/g)].map(([, flag = '']) => flag);
}

test('every shell command in the manual is run verbatim, or covered by a test that uses its flags', () => {
  const wrong = PAGES.flatMap((page) => {
    const commands = commandsOf(page);
    const played = PLAYS.filter((play) => play.page === page).flatMap((play) => commandsIn(play, commands));
    return commands.flatMap((command) => {
      const other = testOf(command);
      if (other === undefined) return played.includes(command) ? [] : [`${page}: no play has "${command}"`];
      const missing = flagsOf(command).filter((flag) => !read(other).includes(flag));
      return missing.map((flag) => `${page}: ${other} does not use ${flag} of "${command}"`);
    });
  });
  assert.deepEqual(wrong, []);
});

test('every entry in plays.ts matches at least one shell command in the manual', () => {
  const empty = PLAYS.filter((play) => commandsIn(play, commandsOf(play.page)).length === 0);
  assert.deepEqual(empty, []);
});

longTest('all commands, flags and npm scripts mentioned in the manual exist', async () => {
  const quotations = PAGES.flatMap((page) => quotationsOf(page));
  const { scripts } = JSON.parse(read('package.json')) as { scripts: object };
  const wrong = quotations.filter(
    (text) => text.startsWith('npm run ') && !(String(text.split(' ')[2]) in scripts),
  );
  const calls = quotations.filter((text) => /^(\.\/)?kubelab [a-z]/.test(text));
  for (const [name, texts = []] of Object.entries(
    Object.groupBy(calls, (text) => String(text.split(' ')[1])),
  )) {
    // Skip these commands, because they pass their flags on to another client or to a subcommand.
    if (['kubectl', 'helm', 'etcd-lite'].includes(name)) continue;
    const { code, stdout } = await execute(`${ROOT}/kubelab`, [name, '--help']);
    const isKnown = (flag: string) => flag === '--help' || new RegExp(`${flag}(?![a-z-])`).test(stdout);
    wrong.push(...texts.filter((text) => code !== 0 || !flagsOf(text).every(isKnown)));
  }
  assert.ok(calls.length > 0);
  assert.deepEqual(wrong, []);
});
