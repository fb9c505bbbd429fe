import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { allowedCommand } from './allowed.ts';

fc.configureGlobal({ seed: 28 });

const allowed = (line: string) => allowedCommand(line.split(' '), 'learn').join(' ');

test("--name is added to a lesson's kubelab commands so that they target the lesson's lab", () => {
  assert.equal(allowed('kill node01 -w'), 'kill --name=learn --watch=true node01');
  assert.equal(allowed('why pod/web -n shop --name learn'), 'why --name=learn --namespace=shop pod/web');
  assert.equal(
    allowed('why pod web -nshop -o=json'),
    'why --name=learn --namespace=shop --output=json pod web',
  );
  assert.equal(allowed('learn next --skip'), 'learn --name=learn --skip=true next');
});

test("LEARN-2 a command is rejected if it reaches outside the lab, or stops the lab or the terminal's node", () => {
  const cases = [
    ['down', /only these kubelab commands/],
    ['shell etcd-1', /only these kubelab commands/],
    ['reset --name lab', /"--name" cannot be used/],
    ['reset --name=lab', /cannot be used/],
    ['trace pod/a --otlp http://localhost', /cannot be used/],
    ['learn some/folder', /cannot be used/],
    ['learn ..', /cannot be used/],
    ['learn shell -- id', /cannot be used/],
    ['stop', /specify a node or component/],
    ['stop -n node01', /specify a node or component/],
    ['kill node01 controlplane', /run on controlplane/],
  ] as const;
  for (const [line, refusal] of cases) assert.throws(() => allowed(line), refusal, line);
});

test('LEARN-2 no order of arguments can remove or override --name', async () => {
  const word = fc.constantFrom(
    '--name',
    '--name=lab',
    'lab',
    'learn',
    '-n',
    '--since',
    '--json',
    '--',
    '-w',
    'node01',
    '--all=--name',
  );
  await fc.assert(
    fc.property(fc.array(word, { maxLength: 5 }), (words) => {
      let command: string[];
      try {
        command = allowedCommand(['logs', ...words], 'learn');
      } catch {
        return;
      }
      assert.equal(command[1], '--name=learn');
      for (const each of command.slice(2)) assert.match(each, /^(\w|--(?!name=)[\w-]+=)/);
    }),
    { numRuns: 500 },
  );
});

test('LEARN-2 only why accepts the description of a request', () => {
  const allowed = (line: string) => allowedCommand(line.split(' '), 'learn').slice(2).join(' ');
  assert.equal(allowed('why pod/a --to http://api'), '--to=http://api pod/a');
  assert.equal(
    allowed('why can-i get /metrics -A --as u'),
    '--all-namespaces=true --as=u can-i get /metrics',
  );
  for (const line of ['reset --to 5', 'learn can-i /tmp', 'why /tmp'])
    assert.throws(() => allowed(line), /cannot be used/);
});
