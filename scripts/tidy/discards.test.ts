import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bareDiscards, bareRecursiveDeletes } from './discards.ts';
import { sourceFile } from './source-files.ts';

const PATH = 'packages/lab/src/a.ts';

function check(rule: typeof bareDiscards, rejected: readonly string[], accepted: readonly string[]): void {
  for (const text of rejected) {
    assert.deepEqual(rule([sourceFile(PATH, `'→→→→→→';\n${text}`)]), [`${PATH}:2`], text);
    assert.deepEqual(rule([sourceFile('packages/lab/src/a.test.ts', text)]), []);
  }
  for (const text of accepted) assert.deepEqual(rule([sourceFile(PATH, `\n${text}`)]), [], text);
}

test('a discarded error must be named or explained', () => {
  const rejected = [
    'a.catch(() => []);',
    'a?.catch(async (_error) => {});',
    'a.catch(function () { b(); });',
    'a.catch(() => { /* ignore */ });',
    'a.then((x) => f(x, 1), () => false);',
    'a.catch(noop);',
    'a.catch(drop); function drop() {}',
    'const none = () => []; a.catch(none);',
    "a.catch(harmless(''));",
    'try { a(); } catch {}',
    'try { a(); } catch (_error) { b(); }',
    "try { await a(); } catch { throw new Error('missing'); }",
    "a.on('error', () => undefined);",
    "a.once('error', () => {});",
    'await Promise.allSettled(a);',
    'void Promise.allSettled(a).then(() => b());',
    'const text = attempt(() => readFileSync(a));',
  ];
  check(bareDiscards, rejected, [
    'a.catch(ifMissing);',
    "a.catch(expecting('ESRCH'));",
    "a.catch(harmless('the caller gets the error'));",
    'a.catch((error) => log(error));',
    'a.catch(() => {\n// The caller gets the error.\nforget(); });',
    'try { a(); } catch {\n// The input is invalid.\n}',
    "try { JSON.parse(a); } catch { throw new Error('not JSON'); }",
    "a.on('error', () => a.destroy());",
    'const results = await Promise.allSettled(a);',
    '// Both are awaited again.\nawait Promise.allSettled(a);',
    'attempt(() => JSON.parse(a));',
    "const text = 'a.catch(() => [])';",
  ]);
});

test('a recursive delete must stop at mounts', () => {
  check(
    bareRecursiveDeletes,
    [
      'rm(join(a, b), {\nforce: true, recursive: true });',
      'fs.rmSync(a, { recursive: true });',
      "sh('rm -f -r a');",
      "run('rm', ['-rf', a]);",
      "run(['rm', '-R', a]);",
    ],
    [
      'removeTree(a);',
      'rm(a); mkdir(a, { recursive: true });',
      "sh('rm -rf --one-file-system a');",
      '// Like rm -rf.',
    ],
  );
});
