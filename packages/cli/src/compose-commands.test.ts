import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Diagnosis } from '@kubelab/inspect/why';
import { fullUsage, usage } from './commands/index.ts';
import { insteadInCompose, isAvailable } from './compose-commands.ts';
import { withLabProblem } from './status/lab-problem.ts';
import { asCalled } from './terminal.ts';

process.env.KUBELAB_COMPOSE_FOLDER = '/project';

test('under Compose, the help lists only the commands that work, and the others have a hint', () => {
  assert.match(usage(), /^ {2}why /m);
  assert.doesNotMatch(usage() + fullUsage(), /^ {2}(up|learn|etcd-lite)\b/m);
  assert.equal(isAvailable('scheduler'), false);
  assert.match(asCalled(insteadInCompose('backup')), /"docker compose run --rm kubelab save NAME"/);
  assert.match(asCalled(insteadInCompose('learn')), /install Node\.js, and run "\.\/kubelab learn"/);
});

test("under Compose, messages name commands and paths as they are in the user's terminal", (t) => {
  const message =
    'Run "kubelab start n", `kubectl cordon n` or "kubelab down". See /project/a and /b/project/c.';
  const rest = 'or "docker compose down -v". See a and /b/project/c.';
  assert.equal(
    asCalled(message),
    `Run "docker compose run --rm kubelab start n", \`docker compose run --rm kubectl cordon n\` ${rest}`,
  );

  process.env.KUBELAB_COMPOSE_SHELL = '1';
  t.after(() => delete process.env.KUBELAB_COMPOSE_SHELL);
  assert.equal(asCalled(message), `Run "kubelab start n", \`kubectl cordon n\` ${rest}`);
});

test('under Compose, "why" names a command that works for a full disk', () => {
  const next = 'Run `kubelab evict web -n shop`.';
  const found = { outcome: 'problem', summary: 'The pod is Pending.' } as Diagnosis;
  const { explanation } = withLabProblem(found, 'disk', {
    cause: 'disk-full',
    answer: '',
    evidence: [],
    next,
  });
  assert.equal(explanation?.next, 'Run `docker compose run --rm kubelab evict web -n shop`.');
});

test('under Compose, every command of a pipeline or a list is rewritten, and only once', (t) => {
  const advice = (piped: string, last: string) =>
    `Run \`${piped}kubectl patch a -p '{"b":1}' | ${piped}kubectl replace -f - && ${last}kubelab status\`.`;
  const outside = advice('docker compose run --rm -T ', 'docker compose run --rm ');
  assert.equal(asCalled(advice('', '')), outside);
  assert.equal(asCalled(outside), outside);

  process.env.KUBELAB_COMPOSE_SHELL = '1';
  t.after(() => delete process.env.KUBELAB_COMPOSE_SHELL);
  assert.equal(asCalled(advice('', '')), advice('', ''));
});
