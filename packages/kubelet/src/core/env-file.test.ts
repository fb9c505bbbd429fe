import assert from 'node:assert/strict';
import { test } from 'node:test';
import { containerEnv } from './env.ts';
import { envFileValue } from './env-file.ts';

test('a value in an environment file is taken literally, and may span lines', () => {
  const text = [
    "# A='comment'",
    '',
    "  A='$HOME \\n=' # why",
    "B='one",
    'C=two',
    "'",
    "C='three'\r",
    "A='again'",
    'D= # empty',
  ].join('\n');
  assert.deepEqual(
    ['A', 'B', 'C', 'D', 'E'].map((key) => envFileValue(text, key)),
    ['$HOME \\n=', 'one\nC=two\n', 'three', '', undefined],
  );
});

test('a malformed line is reported by its number, without its content', () => {
  for (const [line, why] of [
    ['secret', "missing '='"],
    ["='secret'", 'empty variable name'],
    ["A ='secret'", "whitespace before '=' is not allowed"],
    ['A=secret', 'value must be enclosed in single quotes'],
    ['A="secret"', 'value must be enclosed in single quotes'],
    ["A='secret\nmore", 'unclosed single quote'],
    ["A= 'secret'", "unexpected content after whitespace following '='"],
    ["A='se'#cret", 'unexpected content after closing quote'],
    ["A='se'cret", 'unexpected content after closing quote'],
  ])
    assert.throws(() => envFileValue(`FIRST='1'\n${line}`, 'A'), {
      message: `invalid environment variable format at line 2: ${why}`,
    });
});

test('fileKeyRef sets a variable that later ones can use, and only an optional key or file may be missing', () => {
  const metadata = { name: 'p', uid: 'u', resourceVersion: '1', creationTimestamp: '' };
  const allocatable = { cpuMillis: 0, memoryBytes: 0, ephemeralStorageBytes: 0 };
  const envOf = (path: string, key: string, optional = false) => {
    const env = [
      { name: 'A', valueFrom: { fileKeyRef: { volumeName: 'v', path, key, optional } } },
      { name: 'B', value: '<$(A)>' },
    ];
    const found = containerEnv({
      container: { name: 'c', env },
      services: new Map(),
      objects: () => undefined,
      fields: { pod: { metadata, spec: { containers: [] } }, podIps: [], hostIps: [], allocatable },
      readFile: (volume, file) => {
        if (`${volume}/${file}` === 'v/env') return "KEY='1'\nEMPTY=''";
        throw Object.assign(new Error('cannot read'), { code: file });
      },
    });
    return Object.fromEntries(found);
  };
  assert.deepEqual(envOf('env', 'KEY'), { A: '1', B: '<1>' });
  assert.deepEqual(envOf('env', 'OTHER', true), { B: '<$(A)>' });
  assert.throws(() => envOf('env', 'OTHER'), /key "OTHER" not found in file "env" of volume "v"/);
  assert.deepEqual(envOf('env', 'EMPTY'), { A: '', B: '<>' });
  assert.deepEqual(envOf('ENOENT', 'KEY', true), { B: '<$(A)>' });
  assert.throws(() => envOf('ENOENT', 'KEY'), /couldn't parse env file "ENOENT" of volume "v"/);
  assert.throws(() => envOf('EIO', 'KEY', true), /couldn't parse env file "EIO" of volume "v": cannot read/);
});
