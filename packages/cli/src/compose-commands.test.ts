import assert from 'node:assert/strict';
import { test } from 'node:test';
import { usage } from './commands/index.ts';
import { insteadInCompose, isAvailable } from './compose-commands.ts';
import { asCalled } from './terminal.ts';

process.env.KUBELAB_COMPOSE_FOLDER = '/project';

test('under Compose, the help lists only the commands that work, and the others have a hint', () => {
  assert.match(usage(), /^ {2}why /m);
  assert.doesNotMatch(usage(), /^ {2}(up|learn|etcd-lite)\b/m);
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
